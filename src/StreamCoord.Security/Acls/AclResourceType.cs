namespace StreamCoord.Security;

/// <summary>The type of resource that an ACL protects; the numbers are Kafka's.</summary>
public enum AclResourceType
{
    /// <summary>An unrecognized value.</summary>
    Unknown = 0,

    /// <summary>In a filter, matches any resource type.</summary>
    Any = 1,

    /// <summary>A topic.</summary>
    Topic = 2,

    /// <summary>A consumer group.</summary>
    Group = 3,

    /// <summary>The cluster, whose name is <see cref="AclPattern.ClusterName"/>.</summary>
    Cluster = 4,

    /// <summary>A transactional id.</summary>
    TransactionalId = 5,

    /// <summary>A delegation token.</summary>
    DelegationToken = 6,

    /// <summary>A user for whom others can create delegation tokens.</summary>
    User = 7,

    /// <summary>A subject of the schema registry. Kafka's protocol has no such type.</summary>
    Subject = 100,

    /// <summary>The owned znodes of a top-level znode such as <c>/shop</c>. Kafka's protocol has no such type.</summary>
    Subtree = 101,
}
