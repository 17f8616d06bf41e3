using StreamCoord.Conformance.Tests.Drivers;
using StreamCoord.Conformance.Tests.Operations;

namespace StreamCoord.Conformance.Tests.Comparison;

/// <summary>
/// The znodes that a silo creates at startup: brokers, topics and the controller. They affect the root's child count, so they are copied to
/// the reference, with the same transactions, before the comparison.
/// </summary>
internal static class ServiceNodes
{
    /// <summary>The znode that lists a silo's client endpoints. It is empty on a standalone ZooKeeper server.</summary>
    public const string Servers = "/zookeeper/config";

    /// <summary>The last znode that a silo creates.</summary>
    private const string Last = "/controller";

    /// <summary>Creates the znodes on the reference. Returns the session that owns the ephemeral ones on each service.</summary>
    /// <param name="reference">The reference server.</param>
    /// <param name="ours">A silo that has just started.</param>
    /// <param name="super">The name of the superuser's connection on both services.</param>
    /// <param name="superUser">user:password of the superuser.</param>
    public static async Task<(long Reference, long Ours)> CopyAsync(ITreeDriver reference, ITreeDriver ours, string super, string superUser)
    {
        while (!(await ours.RunAsync(new("exists", super) { Path = Last })).IsOk)
        {
            // The silo creates it shortly after startup.
        }
        List<(TreeOperation Create, TreeStat Stat)> nodes = await ReadAsync(ours, super);
        TreeReply session = await reference.RunAsync(new("open", "service"));
        await reference.RunAsync(new("auth", "service") { User = superUser });
        foreach (
            IGrouping<long, (TreeOperation Create, TreeStat Stat)> transaction in nodes
                .GroupBy(node => node.Stat.Czxid)
                .OrderBy(group => group.Key)
        )
        {
            TreeReply made = await reference.RunAsync(new("multi", "service") { Ops = [.. transaction.SelectMany(WritesOf)] });
            Assert.True(made.IsOk, made.ToString());
        }
        return (session.Session, nodes.Select(node => node.Stat.EphemeralOwner).Distinct().Single(owner => owner != 0));
    }

    // The transaction that creates a znode may also set its data, which raises its version.
    private static IEnumerable<TreeOperation> WritesOf((TreeOperation Create, TreeStat Stat) node) =>
        Enumerable
            .Repeat(new TreeOperation("set", "service") { Path = node.Create.Path, Data = node.Create.Data }, node.Stat.Version)
            .Prepend(node.Create);

    /// <summary>Returns the operations that create the znodes, parents first.</summary>
    private static async Task<List<(TreeOperation Create, TreeStat Stat)>> ReadAsync(ITreeDriver ours, string super)
    {
        var nodes = new List<(TreeOperation, TreeStat)>();
        var open = new Queue<string>(["/"]);
        while (open.TryDequeue(out string? path))
        {
            TreeReply children = await ours.RunAsync(new("children", super) { Path = path });
            foreach (string child in children.Children!.Where(child => path != "/" || child != "zookeeper"))
            {
                string childPath = $"{path.TrimEnd('/')}/{child}";
                TreeReply node = await ours.RunAsync(new("get", super) { Path = childPath });
                TreeReply acl = await ours.RunAsync(new("get_acl", super) { Path = childPath });
                Assert.Equal(node.Stat!.Czxid, node.Stat.Mzxid);
                string mode = node.Stat.EphemeralOwner == 0 ? "persistent" : "ephemeral";
                nodes.Add(
                    (
                        new("create", "service")
                        {
                            Path = childPath,
                            Data = node.Data,
                            Mode = mode,
                            Acl = acl.Acl,
                        },
                        node.Stat
                    )
                );
                open.Enqueue(childPath);
            }
        }
        return nodes;
    }
}
