<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <!-- Builds the samples together with the library, so that nothing has to be installed in the local repository.
       This is not a parent pom: each sample's pom can be copied and used on its own. -->
  <groupId>dev.grapevine.samples</groupId>
  <artifactId>samples</artifactId>
  <version>0.10.0-SNAPSHOT</version>
  <packaging>pom</packaging>

  <properties>
    <spring-boot.run.skip>true</spring-boot.run.skip>
  </properties>

  <build>
    <pluginManagement>
      <plugins>
        <plugin>
          <groupId>org.springframework.boot</groupId>
          <artifactId>spring-boot-maven-plugin</artifactId>
          <version>4.2.0</version>
        </plugin>
      </plugins>
    </pluginManagement>
  </build>

  <modules>
    <module>..</module>
    <module>basics</module>
    <module>live</module>
    <module>shop</module>
  </modules>
</project>
