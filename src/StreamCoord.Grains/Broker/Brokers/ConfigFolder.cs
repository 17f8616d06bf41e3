using Microsoft.Extensions.Logging;
using StreamCoord.Events;
using StreamCoord.Grains.Startup;
using StreamCoord.Grains.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Brokers;

/// <summary>
/// Configurations stored as children of one znode, each named after its resource. A watch picks up changes from any writer. An invalid
/// configuration is a listed problem. Thread-safe.
/// </summary>
internal sealed partial class ConfigFolder : IDisposable
{
    private readonly string _root;
    private readonly IReadOnlyList<AclEntry> _acl;
    private readonly Func<IReadOnlyDictionary<string, string>, string?> _check;
    private readonly MetadataStart _start;
    private readonly ServiceTree _tree;
    private readonly ConfigProblems _problems;
    private readonly ZNodeDamage _damage = new();
    private readonly ILogger _logger;
    private readonly ZNodeCache<StoredConfig> _cache;
    private readonly WorkQueue<string> _unrecorded;

    /// <summary>Tracks the children of a znode. The znode is created with its first child.</summary>
    /// <param name="root">The znode, a child of /config or /streamcoord, which <see cref="MetadataWatch"/> watches.</param>
    /// <param name="acl">The ACL of each child.</param>
    /// <param name="check">Validates a configuration; returns an error message or null.</param>
    /// <param name="parts">The services used to read and watch the tree.</param>
    /// <param name="logger">Logs invalid configurations.</param>
    public ConfigFolder(
        string root,
        IReadOnlyList<AclEntry> acl,
        Func<IReadOnlyDictionary<string, string>, string?> check,
        TreeFollowing parts,
        ILogger logger
    )
    {
        (_root, _acl, _check, _start, _tree, _logger) = (root, acl, check, parts.Start, parts.Tree, logger);
        _cache = new(parts, logger, change => TopicPaths.ChildOf(root, change.Path), async () => await ListAsync(), ReadForCacheAsync);
        (_problems, _unrecorded) = (parts.Problems, new WorkQueue<string>(RecordAsync, parts.Time, logger));
    }

    /// <summary>Raised after the configuration of a name is refreshed, for one name at a time.</summary>
    public event Action<string> Changed
    {
        add => _cache.Refreshed += value;
        remove => _cache.Refreshed -= value;
    }

    /// <summary>The ACL of the root, which decides who can list the names.</summary>
    public IReadOnlyList<AclEntry> RootAcl { get; init; } = AclEntry.ReadOnly;

    /// <summary>
    /// Whether the last valid configuration stays in force in place of an invalid one. Otherwise an invalid one counts as absent, which
    /// suits only those that grant something.
    /// </summary>
    public bool KeepsLastValid { get; init; }

    /// <summary>What the names stand for, as one of <see cref="SubjectKinds"/>.</summary>
    public string SubjectKind { get; init; } = SubjectKinds.Cluster;

    /// <summary>The names that have a cached configuration.</summary>
    public IEnumerable<string> Cached => _cache.Names;

    /// <inheritdoc cref="ZNodeCache{T}.Loaded"/>
    public Task Loaded => _cache.Loaded;

    /// <inheritdoc cref="ZNodeCache{T}.EnsureKnownAsync"/>
    public Task EnsureLoadedAsync() => _cache.EnsureKnownAsync();

    /// <summary>Returns the cached effective configuration for a name.</summary>
    public IReadOnlyDictionary<string, string> Find(string name) => FindStored(name).InForce;

    /// <summary>Returns the cached configuration for a name, and whether it is complete. An unread one is not.</summary>
    public StoredConfig FindStored(string name) => _cache.Find(name, absent: StoredConfig.None, unknown: StoredConfig.Unread);

    /// <summary>Loads the configurations after startup, once the tree is available, and stops tracking them at shutdown.</summary>
    public void Participate(ISiloLifecycle lifecycle, string name)
    {
        _cache.Participate(lifecycle, name);
        lifecycle.StartInBackground(name, () => Task.CompletedTask, Dispose);
    }

    /// <summary>Lists the names that have a configuration.</summary>
    public async Task<IReadOnlyList<string>> ListAsync()
    {
        await _start.Done;
        return await _tree.ListAsync(_root);
    }

    /// <summary>Reads what a change starts from, and the znode's version.</summary>
    /// <exception cref="OpaqueConfigException">The present settings are unknown. Only with <see cref="KeepsLastValid"/>.</exception>
    public async Task<(IReadOnlyDictionary<string, string> Configs, ZNodeVersion Version)> ReadAsync(string name)
    {
        Reading read = await ReadZNodesAsync(name);
        return read.Config.IsOpaque ? throw new OpaqueConfigException(PathOf(name)) : (read.Config.Basis, read.Version);
    }

    /// <summary>Returns false if a configuration has not changed after a zxid. One that is missing may have come and gone.</summary>
    public async Task<bool> MayHaveChangedAsync(string name, Zxid after)
    {
        await _tree.SyncAsync();
        return await FindZNodeAsync(PathOf(name)) is { } found
            ? found.Stat.Mzxid > after
            : (await FindZNodeAsync(_root))?.Stat.Pzxid > after && await _tree.MayHaveChangedAsync(PathOf(name), after);
    }

    /// <summary>Reads the effective configuration, without the cache.</summary>
    public async Task<IReadOnlyDictionary<string, string>> ReadInForceAsync(string name) => (await ReadZNodesAsync(name)).Config.InForce;

    /// <summary>Writes a configuration. Returns false and changes nothing if the version does not match.</summary>
    public async Task<bool> TryWriteAsync(string name, IReadOnlyDictionary<string, string> configs, ZNodeVersion version)
    {
        // A missing base znode would be taken for a conflict.
        await _start.Done;
        string path = PathOf(name);
        await (version.Exists ? Task.CompletedTask : CreateParentsAsync());
        WriteOperation write =
            !version.Exists ? new CreateOperation(path, TopicConfigNode.Write(configs), _acl)
            : configs.Count == 0 ? new DeleteOperation(path)
            : new SetDataOperation(path, TopicConfigNode.Write(configs));
        IEnumerable<WriteOperation> copy = KeepsLastValid
            ? LastValidConfigs.Write(path, write is DeleteOperation ? null : configs, version.Number + 1)
            : [];
        bool isWritten = await TryAsync(version.Guard(path, [write, .. copy]));
        await RefreshAsync(name);
        return isWritten;
    }

    /// <summary>Updates the cache for a name now.</summary>
    public Task RefreshAsync(string name) => _cache.RefreshAsync(name);

    /// <inheritdoc/>
    public void Dispose()
    {
        _cache.Dispose();
        _unrecorded.Dispose();
    }

    private static TreeRefusedException Refused(ZNodeReply reply) => new($"The znode request failed with {reply.Error}: {reply.Message}");

    private string PathOf(string name) => $"{_root}/{name}";

    // The parents are created with the first configuration, because applications also use the name /config.
    private async Task CreateParentsAsync()
    {
        if (TopicPaths.ChildOf(TopicPaths.ConfigRoot, _root) is not null)
        {
            await TryAsync(new CreateOperation(TopicPaths.ConfigRoot, null, AclEntry.Open));
        }
        await TryAsync(new CreateOperation(_root, null, RootAcl));
    }

    // Returns false if another writer was first.
    private async Task<bool> TryAsync(WriteOperation write)
    {
        ZNodeReply reply = await _tree.RequestAsync(ZNodeCaller.Service, write);
        return reply.IsOk || reply.Error is ZNodeError.BadVersion or ZNodeError.NodeExists or ZNodeError.NoNode
            ? reply.IsOk
            : throw Refused(reply);
    }

    private async Task<(ReadOnlyMemory<byte> Data, ZNodeStat Stat)?> FindZNodeAsync(string path)
    {
        ZNodeReply reply = await _tree.RequestAsync(ZNodeCaller.Service, new GetDataOperation(path));
        return reply.IsOk ? (reply.Data.GetValueOrDefault(), reply.Stat!.Value)
            : reply.Error == ZNodeError.NoNode ? null
            : throw Refused(reply);
    }

    private async Task<Reading> ReadZNodesAsync(string name)
    {
        await _start.Done;
        string path = PathOf(name);
        (ReadOnlyMemory<byte> Data, ZNodeStat Stat)? found = await FindZNodeAsync(path);
        (ReadOnlyMemory<byte> Data, ZNodeStat Stat)? kept = KeepsLastValid ? await FindZNodeAsync(LastValidConfigs.PathOf(path)) : null;
        if (found is not var (data, stat))
        {
            return new(StoredConfig.None, ZNodeVersion.Missing, IsUnrecorded: kept is not null);
        }
        var written = StoredConfig.Read(data.Span, _check);
        if (written.Problem is { } problem && _damage.IsNew(path, stat.Mzxid))
        {
            LogIllegal(_logger, path, problem);
        }
        if (!KeepsLastValid)
        {
            return new(written.Or(StoredConfig.None), ZNodeVersion.Of(stat), IsUnrecorded: false);
        }
        // An older copy is that of a znode that was deleted. One that has missed a write may be outdated, because that may have been valid.
        int keptVersion = kept?.Stat.Mzxid >= stat.Czxid ? LastValidConfigs.ReadVersion(kept.Value.Data.Span) : int.MinValue;
        StoredConfig config = written.Or(keptVersion >= stat.Version - 1 ? StoredConfig.Read(kept!.Value.Data.Span, _check) : null);
        return new(config, ZNodeVersion.Of(stat), IsUnrecorded: !config.IsIncomplete && keptVersion < stat.Version);
    }

    // For the changes of clients. If the znode has changed again, the watch reports it.
    private async Task RecordAsync(string name)
    {
        if (await ReadZNodesAsync(name) is { IsUnrecorded: true } read)
        {
            string path = PathOf(name);
            ZNodeVersion version = read.Version;
            await TryAsync(version.Guard(path, LastValidConfigs.Write(path, version.Exists ? read.Config.InForce : null, version.Number)));
        }
    }

    private async Task<StoredConfig?> ReadForCacheAsync(string name)
    {
        Reading read = await ReadZNodesAsync(name);
        string subject = SubjectKind == SubjectKinds.Cluster ? "" : Uri.UnescapeDataString(name);
        _problems.Report(PathOf(name), (SubjectKind, subject), read.Config);
        if (read.IsUnrecorded)
        {
            _unrecorded.Add(name);
        }
        return read.Config is { InForce.Count: 0, IsIncomplete: false } ? null : read.Config;
    }

    [LoggerMessage(2613, LogLevel.Warning, "The configuration in the znode {Path} is ignored: {Problem}")]
    private static partial void LogIllegal(ILogger logger, string path, string problem);

    /// <summary>A configuration, its znode's version, and whether its last valid content has yet to be updated.</summary>
    private sealed record Reading(StoredConfig Config, ZNodeVersion Version, bool IsUnrecorded);
}
