<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <!-- Builds the consumer together with the library, so that nothing need be installed in a local repository. -->
  <groupId>dev.grapevine.it</groupId>
  <artifactId>integration-tests</artifactId>
  <version>0.10.0-SNAPSHOT</version>
  <packaging>pom</packaging>

  <modules>
    <module>../..</module>
    <module>plain-consumer</module>
  </modules>
</project>
