using StreamCoord.Cli.ZNodes;
using StreamCoord.Protocol.ZooKeeper;
using StreamCoord.Protocol.ZooKeeper.Client;
using StreamCoord.Protocol.ZooKeeper.Messages;
using StreamCoord.ZNodes;

namespace StreamCoord.Cli.ZooKeeper;

/// <summary>
/// Reads a live subtree breadth-first, in batches. The result is not a snapshot: znodes deleted meanwhile are counted, and new ones may be
/// missed. Container and TTL znodes cannot be detected, because a Stat does not show the type. Used once.
/// </summary>
/// <param name="connection">The connection to the source.</param>
/// <param name="root">The root of the subtree.</param>
/// <param name="stop">Cancels the read.</param>
internal sealed class ZooKeeperTreeReader(ZooKeeperConnection connection, string root, CancellationToken stop)
{
    private const int BatchMax = 128;
    private const string ServicePath = "/zookeeper";

    private readonly List<(string Path, GetDataResponse Data, IReadOnlyList<AclEntry> Acl)> _znodes = [];
    private readonly Dictionary<string, (List<string> Names, int Created)> _children = [];
    private readonly Queue<string> _open = new([""]);
    private int _ephemerals;
    private int _vanished;

    /// <summary>Reads the subtree.</summary>
    /// <param name="progress">Receives the number of znodes read so far.</param>
    public async Task<SourceTree> ReadAsync(Action<int> progress)
    {
        while (_open.Count > 0)
        {
            var batch = new List<string>();
            while (batch.Count < BatchMax && _open.TryDequeue(out string? path))
            {
                batch.Add(path);
            }
            await ReadAsync(batch);
            progress(_znodes.Count);
        }
        return new SourceTree([.. _znodes.Select(Describe)], _ephemerals, _vanished);
    }

    private async Task ReadAsync(IReadOnlyList<string> batch)
    {
        List<(string Path, GetDataResponse Record)> data = await AskAsync<GetDataRequest, GetDataResponse>(
            OpCode.GetData,
            batch,
            path => new GetDataRequest(path, Watch: false)
        );
        _ephemerals += data.RemoveAll(znode => IsEphemeral(znode.Path, znode.Record.Stat));
        List<(string Path, GetAclResponse Record)> acls = await AskAsync<GetAclRequest, GetAclResponse>(
            OpCode.GetAcl,
            [.. data.Select(znode => znode.Path)],
            path => new GetAclRequest(path)
        );
        Dictionary<string, GetDataResponse> dataOf = data.ToDictionary(znode => znode.Path, znode => znode.Record);
        foreach ((string path, GetAclResponse acl) in acls)
        {
            _znodes.Add((path, dataOf[path], RequireWhole(path, acl.Acl ?? [])));
            if (path.Length > 0)
            {
                int slash = path.LastIndexOf('/');
                _children[path[..slash]].Names.Add(path[(slash + 1)..]);
            }
        }
        string[] parents = [.. acls.Select(znode => znode.Path).Where(path => dataOf[path].Stat.ChildCount > 0)];
        foreach (
            (string path, GetChildren2Response children) in await AskAsync<GetChildren2Request, GetChildren2Response>(
                OpCode.GetChildren2,
                parents,
                path => new GetChildren2Request(path, Watch: false)
            )
        )
        {
            _children[path] = ([], StatArithmetic.ChildrenCreated(children.Stat.Cversion, children.Stat.ChildCount));
            foreach (
                string child in (children.Children ?? []).Select(name => $"{path}/{name}").Where(child => PathOf(child) != ServicePath)
            )
            {
                _open.Enqueue(child);
            }
        }
    }

    // Znodes deleted meanwhile are omitted from the result.
    private async Task<List<(string Path, TAnswer Record)>> AskAsync<TRequest, TAnswer>(
        OpCode operation,
        IReadOnlyList<string> paths,
        Func<string, TRequest> requestOf
    )
        where TRequest : IJuteRecord<TRequest>
        where TAnswer : IJuteRecord<TAnswer>
    {
        IReadOnlyList<ZooKeeperAnswer<TAnswer>> answers = await connection.AskAsync<TRequest, TAnswer>(
            operation,
            [.. paths.Select(path => requestOf(PathOf(path)))],
            stop
        );
        var found = new List<(string, TAnswer)>();
        foreach ((string path, ZooKeeperAnswer<TAnswer> answer) in paths.Zip(answers))
        {
            switch (answer.Error)
            {
                case ZNodeError.Ok:
                    found.Add((path, answer.Record));
                    break;
                case ZNodeError.NoNode when path.Length > 0:
                    _vanished++;
                    break;
                case ZNodeError.NoNode:
                    throw Refused($"NoNode: {root} does not exist in the source.");
                case ZNodeError.NoAuth:
                    throw Refused(
                        $"NoAuth: the access control list of {PathOf(path)} denies read access. "
                            + $"Use --auth user:password or --zookeeper-kerberos for a user with read permission."
                    );
                default:
                    throw Refused($"{answer.Error}: ZooKeeper rejected the read of {PathOf(path)}.");
            }
        }
        return found;
    }

    private bool IsEphemeral(string path, in ZNodeStat stat)
    {
        bool isEphemeral = stat.EphemeralOwner != SessionId.None;
        return isEphemeral && path.Length == 0 ? throw Refused($"{root} is ephemeral and cannot be imported.") : isEphemeral;
    }

    private IReadOnlyList<AclEntry> RequireWhole(string path, IReadOnlyList<AclEntry> acl) =>
        acl.Any(AclText.IsMasked)
            ? throw Refused(
                $"NoAuth: the access control list of {PathOf(path)} is shown without password hashes. "
                    + $"Use --auth user:password or --zookeeper-kerberos for a user with admin permission."
            )
            : acl;

    private SourceZNode Describe((string Path, GetDataResponse Data, IReadOnlyList<AclEntry> Acl) znode)
    {
        (List<string>? names, int created) = _children.GetValueOrDefault(znode.Path);
        return new SourceZNode(znode.Path, znode.Data.Data?.ToArray(), [.. znode.Acl.Select(AclText.Format)], names ?? [], created);
    }

    private string PathOf(string path) =>
        path.Length == 0 ? root
        : root == "/" ? path
        : root + path;

    private static CliException Refused(string problem) => new(ExitCodes.Refused, $"{problem} Nothing was imported.");
}
