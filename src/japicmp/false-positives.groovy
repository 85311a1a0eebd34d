// japicmp reports an abstract method of a new superinterface even if the subinterface overrides it. Grapevine implements
// AutoCloseable.close() by default, and Service has always declared with(). ReleasedServiceUpgradeProcessTest links an old class.
// Remove this script when 0.4.0 becomes the baseline.
def overridden = ['dev.grapevine.Grapevine': 'java.lang.AutoCloseable', 'dev.grapevine.request.Service': 'dev.grapevine.request.RequestService']

jApiClasses.each { type ->
    def added = type.interfaces.findAll { it.changeStatus.name() == 'NEW' }*.fullyQualifiedName
    if (added == [overridden[type.fullyQualifiedName]]) {
        type.compatibilityChanges.removeIf { it.type.name() == 'METHOD_ABSTRACT_ADDED_IN_IMPLEMENTED_INTERFACE' }
    }
}
return jApiClasses
