namespace StreamCoord.Events;

/// <summary>What an event can be about.</summary>
internal static class SubjectKinds
{
    /// <summary>A topic or one of its partitions.</summary>
    public const string Topic = "topic";

    /// <summary>A consumer group.</summary>
    public const string Group = "group";

    /// <summary>A znode, by path.</summary>
    public const string ZNode = "znode";

    /// <summary>A session of the znode tree.</summary>
    public const string Session = "session";

    /// <summary>A broker, by node id.</summary>
    public const string Broker = "broker";

    /// <summary>A user's credentials or denied requests.</summary>
    public const string User = "user";

    /// <summary>The ACLs of a resource pattern.</summary>
    public const string Acl = "acl";

    /// <summary>The quotas of an entity.</summary>
    public const string Quota = "quota";

    /// <summary>A team.</summary>
    public const string Team = "team";

    /// <summary>A delegation token, by id.</summary>
    public const string Token = "token";

    /// <summary>A subscription to the metrics of Kafka clients.</summary>
    public const string Subscription = "subscription";

    /// <summary>A subject or context of the schema registry.</summary>
    public const string Schema = "schema";

    /// <summary>A mirror of another cluster.</summary>
    public const string Mirror = "mirror";

    /// <summary>The whole cluster.</summary>
    public const string Cluster = "cluster";

    /// <summary>A share group, as the subject of a problem.</summary>
    public const string Queue = "queue";

    /// <summary>The tiered storage, as the subject of a problem.</summary>
    public const string Tier = "tier";

    /// <summary>A transactional id, as the subject of a problem.</summary>
    public const string Transaction = "transaction";
}
