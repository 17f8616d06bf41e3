using StreamCoord.Cli.ZNodes;
using StreamCoord.Protocol.ZooKeeper;
using StreamCoord.Protocol.ZooKeeper.Client;
using StreamCoord.Protocol.ZooKeeper.Messages;
using StreamCoord.ZNodes;

namespace StreamCoord.Cli.ZooKeeper;

/// <summary>A znode as a client sees it. The other members are meaningful only without an error.</summary>
internal sealed record LiveZNode(
    ZNodeError Error,
    ReadOnlyMemory<byte>? Data,
    ZNodeStat Stat,
    IReadOnlyList<AclEntry> Acl,
    IReadOnlyList<string> Children
)
{
    public bool IsEphemeral => Stat.EphemeralOwner != SessionId.None;

    public bool IsLasting => Error == ZNodeError.Ok && !IsEphemeral;

    public bool IsUnreadable => Error is not (ZNodeError.Ok or ZNodeError.NoNode) || (IsLasting && Acl.Any(AclText.IsMasked));

    private int NextSequence => StatArithmetic.ChildrenCreated(Stat.Cversion, Stat.ChildCount);

    public static async Task<LiveZNode[]> ReadAsync(ZooKeeperConnection server, IReadOnlyList<string> paths, CancellationToken stop)
    {
        var data = await server.AskAsync<GetDataRequest, GetDataResponse>(
            OpCode.GetData,
            [.. paths.Select(path => new GetDataRequest(path, Watch: false))],
            stop
        );
        var acls = await server.AskAsync<GetAclRequest, GetAclResponse>(
            OpCode.GetAcl,
            [.. paths.Select(path => new GetAclRequest(path))],
            stop
        );
        LiveZNode[] znodes =
        [
            .. data.Zip(acls, (read, acl) =>
                new LiveZNode(
                    read.Error == ZNodeError.Ok ? acl.Error : read.Error,
                    read.Record.Data,
                    read.Record.Stat,
                    acl.Record.Acl ?? [],
                    []
                )
            ),
        ];
        int[] parents = [.. Enumerable.Range(0, paths.Count).Where(i => znodes[i] is { Error: ZNodeError.Ok, Stat.ChildCount: > 0 })];
        var lists = await server.AskAsync<GetChildren2Request, GetChildren2Response>(
            OpCode.GetChildren2,
            [.. parents.Select(i => new GetChildren2Request(paths[i], Watch: false))],
            stop
        );
        foreach ((int i, ZooKeeperAnswer<GetChildren2Response> list) in parents.Zip(lists))
        {
            znodes[i] = znodes[i] with { Error = list.Error, Children = list.Record.Children ?? [] };
        }
        return znodes;
    }

    /// <summary>Describes how a copy differs. The source's pzxid may be newer, because its ephemerals expire.</summary>
    public IEnumerable<string> DifferencesOf(LiveZNode copy) =>
        new[]
        {
            Data.HasValue == copy.Data.HasValue && Data.GetValueOrDefault().Span.SequenceEqual(copy.Data.GetValueOrDefault().Span)
                ? null
                : "data",
            Acl.SequenceEqual(copy.Acl) ? null : "ACL",
            Compare("version", Stat.Version, copy.Stat.Version),
            Compare("aversion", Stat.Aversion, copy.Stat.Aversion),
            Compare("czxid", Stat.Czxid, copy.Stat.Czxid),
            Compare("mzxid", Stat.Mzxid, copy.Stat.Mzxid),
            Compare("ctime", Stat.CtimeMs, copy.Stat.CtimeMs),
            Compare("mtime", Stat.MtimeMs, copy.Stat.MtimeMs),
            Compare("next sequence number", NextSequence, copy.NextSequence),
            Stat.Pzxid > copy.Stat.Pzxid ? null : Compare("pzxid", Stat.Pzxid, copy.Stat.Pzxid),
        }.OfType<string>();

    private static string? Compare<T>(string name, T source, T copy)
        where T : IEquatable<T> => source.Equals(copy) ? null : $"{name} {source} became {copy}";
}
