using System.Collections.Frozen;
using StreamCoord.ZNodes;

namespace StreamCoord.Security;

/// <summary>
/// The znodes that control the service or hold its state, and the permissions required to change them. Add each new service znode here: an
/// unlisted one is protected only by its own ACL. Pure; thread-safe.
/// </summary>
public static class ServiceZNodes
{
    private static readonly ZNodeRight DeleteTopic = new(AclOperation.Delete, AclResourceType.Topic);
    private static readonly ZNodeRight ConfigureTopic = new(AclOperation.AlterConfigs, AclResourceType.Topic);
    private static readonly ZNodeRight ConfigureGroup = new(AclOperation.AlterConfigs, AclResourceType.Group);
    private static readonly ZNodeRight ConfigureCluster = new(AclOperation.AlterConfigs, AclResourceType.Cluster);
    private static readonly ZNodeRight AlterCluster = new(AclOperation.Alter, AclResourceType.Cluster);

    /// <summary>The table. The first matching row wins.</summary>
    public static IReadOnlyList<ServiceZNode> All { get; } =
    [
        new("/", "the root; its ACL governs top-level znodes") { SetData = ZNodeRight.None, SetAcl = AlterCluster },
        new("/admin/delete_topics/{topic}", "a request to delete the topic")
        {
            Create = DeleteTopic,
            SetData = DeleteTopic,
            Delete = DeleteTopic,
            SetAcl = DeleteTopic,
        },
        new("/admin/delete_topics/{topic}/**", "unused; deleted with the request")
        {
            Create = DeleteTopic,
            SetData = DeleteTopic,
            Delete = DeleteTopic,
            SetAcl = DeleteTopic,
        },
        new("/admin", "admin requests"),
        new("/admin/**", "admin requests"),
        new("/brokers", "brokers and topics"),
        new("/brokers/ids/{broker}", "broker endpoints"),
        new("/brokers/topics/{topic}", "the topic's id, partitions and replicas"),
        new("/brokers/topics/{topic}/**", "partition leaders"),
        new("/brokers/**", "brokers and topics"),
        new("/cluster", "the cluster"),
        new("/cluster/**", "the cluster's id"),
        new("/config", "configs; shared with applications")
        {
            Create = ConfigureCluster,
            SetData = ZNodeRight.None,
            Delete = ConfigureCluster,
            SetAcl = ConfigureCluster,
        },
        new("/config/topics/{topic}", "the topic's configuration") { SetData = ConfigureTopic },
        new("/config/topics", "topic configs"),
        new("/config/topics/**", "topic configs"),
        new("/config/groups/{group}", "the group's configuration") { SetData = ConfigureGroup },
        new("/config/groups", "group configs"),
        new("/config/groups/**", "group configs"),
        new("/config/brokers", "broker configs"),
        new("/config/brokers/**", "broker configs"),
        new("/config/internal_topics", "internal topic configs"),
        new("/config/internal_topics/**", "internal topic configs"),
        new("/config/users", "user credentials and quotas"),
        new("/config/users/**", "user credentials and quotas"),
        new("/config/clients", "client quotas"),
        new("/config/clients/**", "client quotas"),
        new("/config/ips", "IP quotas"),
        new("/config/ips/**", "IP quotas"),
        new("/controller", "the controller; deletion triggers an election") { Delete = AlterCluster, IsAlwaysGuarded = true },
        new("/controller_epoch", "the controller epoch") { IsAlwaysGuarded = true },
        new("/kafka-acl", "ACLs"),
        new("/kafka-acl/**", "ACLs"),
        new("/kafka-acl-extended", "prefixed ACLs"),
        new("/kafka-acl-extended/**", "prefixed ACLs"),
        new("/keeper", "ClickHouse Keeper features, with `ZooKeeper:KeeperExtensions`"),
        new("/keeper/**", "ClickHouse Keeper features, with `ZooKeeper:KeeperExtensions`"),
        new("/latest_producer_id_block", "the newest block of producer ids"),
        new("/streamcoord", "internal state"),
        new("/streamcoord/votes/{vote}", "an open transaction; only its producer knows the name") { Create = ZNodeRight.None },
        new("/streamcoord/votes/{vote}/vote", "the transaction's outcome") { Create = ZNodeRight.None },
        new("/streamcoord/watchers/{watch}", "a watch of a grain or an observer; deletion ends it") { Delete = AlterCluster },
        new("/streamcoord/**", "topics, teams, the latest backup, producer ids, schema ids"),
        new("/zookeeper", "system znodes") { SetData = ZNodeRight.None, SetAcl = AlterCluster },
        new("/zookeeper/config", "the server list for clients"),
        new(ServiceRoot.PointerPath, "the value of `ZNodes:ServiceRoot`, unless it is `/`"),
        new("/zookeeper/quota", "znode quotas") { SetData = ZNodeRight.None, SetAcl = ConfigureCluster },
        new("/zookeeper/quota/**", "znode quotas")
        {
            Create = ConfigureCluster,
            SetData = ConfigureCluster,
            Delete = ConfigureCluster,
            SetAcl = ConfigureCluster,
        },
    ];

    // Fast path: one lookup of the first segment rules out almost all paths.
    private static readonly FrozenSet<string>.AlternateLookup<ReadOnlySpan<char>> FirstNames = All.Select(node =>
            FirstNameOf(node.Path).ToString()
        )
        .ToFrozenSet()
        .GetAlternateLookup<ReadOnlySpan<char>>();

    /// <summary>Finds the row for a path; null if it is not a service znode.</summary>
    public static ServiceZNode? Find(ReadOnlySpan<char> path)
    {
        if (path is not ['/', ..] || !FirstNames.Contains(FirstNameOf(path)))
        {
            return null;
        }
        for (int i = 0; i < All.Count; i++)
        {
            if (All[i].Matches(path))
            {
                return All[i];
            }
        }
        return null;
    }

    /// <summary>Whether a write may require a Kafka permission, and therefore the caller's Kafka principal.</summary>
    public static bool MayNeedRight(WriteOperation operation) => MayNeedRight(operation, ServiceRoot.Default);

    /// <inheritdoc cref="MayNeedRight(WriteOperation)"/>
    public static bool MayNeedRight(WriteOperation operation, ServiceRoot root) =>
        operation switch
        {
            CreateOperation create => Find(ToTablePath(create.Path, root)) is not null,
            SetDataOperation set => Find(ToTablePath(set.Path, root)) is not null,
            DeleteOperation delete => Find(ToTablePath(delete.Path, root)) is not null,
            SetAclOperation set => Find(ToTablePath(set.Path, root)) is not null,
            DeleteTreeOperation delete => ToTablePath(delete.Path, root) is ['/', ..] path && FirstNames.Contains(FirstNameOf(path)),
            MultiOperation multi => multi.Operations.Any(part => MayNeedRight(part, root)),
            _ => false,
        };

    /// <summary>
    /// Converts an absolute path to the form that the table uses; null if it is outside the service root. The znodes that ZooKeeper clients
    /// expect at fixed paths do not move with the root.
    /// </summary>
    public static string? ToTablePath(string path, ServiceRoot root) =>
        path is not ['/', ..] ? null
        : FirstNameOf(path) is "" or "zookeeper" or "keeper" ? path
        : root.ToRelative(path);

    /// <summary>Whether a path belongs to the service, and clients do not need it to find the brokers or to use the tree.</summary>
    public static bool IsConfidential(ReadOnlySpan<char> path, ServiceRoot root)
    {
        ReadOnlySpan<char> inTable = root == ServiceRoot.Default ? path : ToTablePath(path.ToString(), root);
        return Find(inTable) is { Path: not ("/" or "/config" or "/brokers/ids/{broker}") }
            && inTable is not "/brokers/ids"
            && FirstNameOf(inTable) is not ("zookeeper" or "keeper" or "cluster" or "controller");
    }

    private static ReadOnlySpan<char> FirstNameOf(ReadOnlySpan<char> path)
    {
        ReadOnlySpan<char> names = path[1..];
        int end = names.IndexOf('/');
        return end < 0 ? names : names[..end];
    }
}
