using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Teams;
using StreamCoord.Grains.Topics;
using StreamCoord.Security;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Security;

/// <summary>
/// Keeps this silo's cache of ACLs, teams, credentials and quotas in sync with the tree. Uses the watch and never polls. One per silo.
/// </summary>
internal sealed partial class SecurityFollower : IDisposable
{
    private readonly ServiceTree _tree;
    private readonly OwnedRoots _roots;
    private readonly AuthorizationOptions _authorization;
    private readonly ZNodeDamage _damage = new();
    private readonly ILogger<SecurityFollower> _logger;
    private readonly ZNodeFollower _changed;
    private readonly TaskCompletionSource _loaded = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public SecurityFollower(TreeFollowing parts, OwnedRoots roots, AuthorizationOptions authorization, ILogger<SecurityFollower> logger)
    {
        (_tree, _roots, _authorization, _logger) = (parts.Tree, roots, authorization, logger);
        _changed = new ZNodeFollower(
            parts,
            logger,
            NameOf,
            () => Task.WhenAll([.. SecurityPaths.Roots.Select(ReadAllAsync), ReadTeamsAsync()]),
            FollowAsync
        );
    }

    /// <summary>Raised after the teams were read, if any are stored.</summary>
    public event Action? TeamsRead;

    public SecurityState State { get; } = new();

    /// <summary>Completes after the initial load.</summary>
    public Task Loaded => _loaded.Task;

    /// <summary>
    /// Creates the ACL roots and loads everything. Call after the watch is registered. With authorization enabled, also creates the config
    /// roots: users cannot create /config in that mode, and applications that store data under it need it to exist.
    /// </summary>
    public async Task LoadAsync()
    {
        foreach (OwnedRoot root in _authorization.Enabled ? SecurityPaths.Roots : SecurityPaths.AclRoots)
        {
            // A root that the service has not created is reported when it is read.
            await _roots.TryEnsureAsync(root);
        }
        foreach (OwnedRoot root in SecurityPaths.Roots)
        {
            await ReadAllAsync(root);
        }
        await ReadTeamsAsync();
        _loaded.TrySetResult();
    }

    /// <summary>Reads the teams. On completion, they are in effect on this silo.</summary>
    public async Task ReadTeamsAsync()
    {
        ZNodeReply reply = await _tree.RequestAsync(ZNodeCaller.Service, new MultiReadOperation([new GetDataOperation(TeamsNode.Path)]));
        if (reply.Results is not [{ Error: ZNodeError.Ok or ZNodeError.NoNode } node])
        {
            throw new TreeRefusedException($"{TeamsNode.Path} could not be read: {reply.Error}: {reply.Message}");
        }
        State.Apply([(TeamsNode.Path, reply.Zxid, node.IsOk ? node.Data ?? ReadOnlyMemory<byte>.Empty : default(ReadOnlyMemory<byte>?))]);
        if (node.IsOk)
        {
            TeamsRead?.Invoke();
        }
    }

    /// <summary>Reads the znodes. On completion, their contents are in effect on this silo.</summary>
    public async Task ReadAsync(OwnedRoot root, IReadOnlyList<string> paths)
    {
        const int PathsAtOnce = 200;
        // Check the root even if it has no descendants.
        foreach (
            string[] some in paths.Count == 0
                ?
                [
                    [],
                ]
                : paths.Chunk(PathsAtOnce)
        )
        {
            ZNodeReply reply = await _tree.RequestAsync(
                ZNodeCaller.Service,
                new MultiReadOperation([.. OwnedRoots.Proof(root), .. some.Select(path => new GetDataOperation(path))])
            );
            if (reply.Results is not { } results)
            {
                throw new TreeRefusedException($"{root.Path} could not be read: {reply.Error}: {reply.Message}");
            }
            bool isBelieved = OwnedRoots.AreOurs(results[0], results[1]);
            bool isForeign = !isBelieved && results[1].IsOk;
            State.SetForeign(root, isForeign);
            if (isForeign && _damage.IsNew(root.Path, results[1].Stat!.Value.Czxid))
            {
                LogForeign(_logger, root.Path);
            }
            foreach ((string path, ZNodeReply node) in some.Zip(results.Skip(2)))
            {
                if (isBelieved && node.IsOk && !SecurityState.CanRead(path, node.Data) && _damage.IsNew(path, node.Stat!.Value.Mzxid))
                {
                    LogDamaged(_logger, path);
                }
            }
            State.Apply(
                some.Zip(results.Skip(2), (path, node) =>
                    (path, reply.Zxid, isBelieved && node.IsOk ? node.Data ?? ReadOnlyMemory<byte>.Empty : default(ReadOnlyMemory<byte>?))
                )
            );
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _changed.Dispose();

    private static string? NameOf(WatchEvent change) =>
        change.Path == TeamsNode.Path
        || SecurityPaths.RootOf(change.Path) is not null
        || SecurityPaths.Roots.Any(root => root.Path == change.Path)
            ? change.Path
            : null;

    private Task FollowAsync(string path) =>
        path == TeamsNode.Path ? ReadTeamsAsync()
        : SecurityPaths.RootOf(path) is { } root ? ReadAsync(root, [path])
        : ReadAllAsync(SecurityPaths.Roots.Single(one => one.Path == path));

    private async Task ReadAllAsync(OwnedRoot root)
    {
        // Include the cached paths, to detect deleted znodes.
        HashSet<string> paths = [.. State.Paths.Where(path => SecurityPaths.RootOf(path) == root)];
        var open = new Queue<string>([root.Path]);
        while (open.TryDequeue(out string? parent))
        {
            foreach (string child in (await _tree.ListAsync(parent)).Select(name => $"{parent}/{name}"))
            {
                paths.Add(child);
                open.Enqueue(child);
            }
        }
        await ReadAsync(root, [.. paths]);
    }

    [LoggerMessage(
        2803,
        LogLevel.Error,
        "The znode {Path} contains invalid data. An invalid ACL denies all access; invalid credentials and quotas are ignored. "
            + "A znode super user can delete it."
    )]
    private static partial void LogDamaged(ILogger logger, string path);

    [LoggerMessage(
        2801,
        LogLevel.Error,
        "The znode {Path} was not created by the service, so its contents are ignored. " + OwnedRoots.Remedy
    )]
    private static partial void LogForeign(ILogger logger, string path);
}
