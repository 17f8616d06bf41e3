using StreamCoord.Configuration;

namespace StreamCoord.Security;

/// <summary>Which Kerberos tickets a silo accepts, and how it names their users. Immutable.</summary>
public sealed class KerberosOptions
{
    /// <summary><c>Kerberos:KeytabPath</c>: the keys of the silo's services. It enables Kerberos, and is read for each login.</summary>
    public string? KeytabPath { get; init; }

    /// <summary>The service of Kafka clients' tickets (<c>sasl.kerberos.service.name</c>).</summary>
    [Option("Kerberos:KafkaService", Accepts = "a service name")]
    public string KafkaService { get; init; } = "kafka";

    /// <summary>The service of ZooKeeper clients' tickets.</summary>
    [Option("Kerberos:ZooKeeperService", Accepts = "a service name")]
    public string ZooKeeperService { get; init; } = "zookeeper";

    /// <summary>The realm whose principals the rule DEFAULT accepts.</summary>
    /// <value>The realm of the service's key.</value>
    [Option("Kerberos:DefaultRealm", Accepts = "a realm")]
    public string? DefaultRealm { get; init; }

    /// <summary><c>Kerberos:NameRules</c>: maps principals to users (<c>sasl.kerberos.principal.to.local.rules</c>).</summary>
    public KerberosNameRules NameRules { get; init; } = KerberosNameRules.Default;

    /// <summary><c>Kerberos:ZooKeeperNameRules</c>: the rules for znode ACLs (<c>zookeeper.security.auth_to_local</c>).</summary>
    /// <value>Those of Kerberos:NameRules.</value>
    public KerberosNameRules? ZooKeeperNameRules { get; init; }

    /// <summary>Omits the host in znode ACLs (<c>kerberos.removeHostFromPrincipal</c>).</summary>
    [Option("Kerberos:RemoveHost")]
    public bool RemovesHost { get; init; }

    /// <summary>Omits the realm in znode ACLs (<c>kerberos.removeRealmFromPrincipal</c>).</summary>
    [Option("Kerberos:RemoveRealm")]
    public bool RemovesRealm { get; init; }
}
