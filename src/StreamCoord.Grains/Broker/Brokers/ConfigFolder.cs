using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Startup;
using StreamCoord.Grains.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Brokers;

/// <summary>
/// Configurations stored as children of one znode, each named after its resource. A watch picks up changes from any writer. An invalid
/// configuration is ignored entirely. Thread-safe.
/// </summary>
internal sealed partial class ConfigFolder : IDisposable
{
    /// <summary>The work item that means all configurations. Real names are never empty.</summary>
    private const string Everything = "";

    private static readonly IReadOnlyDictionary<string, string> None = new Dictionary<string, string>();

    private readonly string _root;
    private readonly IReadOnlyList<AclEntry> _acl;
    private readonly Func<IReadOnlyDictionary<string, string>, string?> _check;
    private readonly MetadataStart _start;
    private readonly ServiceTree _tree;
    private readonly ZNodeDamage _damage = new();
    private readonly ILogger _logger;
    private readonly WorkQueue<string> _changed;
    private readonly ConcurrentDictionary<string, IReadOnlyDictionary<string, string>> _inForce = new();

    // Held from a read until Changed returns, so that an older configuration cannot replace a newer one. Never disposed, because refreshes
    // in progress outlive Dispose.
    private readonly SemaphoreSlim _refreshing = new(1, 1);
    private volatile bool _isLoaded;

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
        _changed = new WorkQueue<string>(name => name == Everything ? RefreshAllAsync() : RefreshAsync(name), parts.Time, logger);
        parts.Watch.Changed += OnChanged;
        parts.Watch.Interrupted += Load;
    }

    /// <summary>Raised after the configuration of a name is refreshed, for one name at a time.</summary>
    public event Action<string>? Changed;

    /// <summary>The ACL of the root, which decides who can list the names.</summary>
    public IReadOnlyList<AclEntry> RootAcl { get; init; } = AclEntry.ReadOnly;

    /// <summary>The names that have a cached configuration.</summary>
    public IEnumerable<string> Cached => _inForce.Keys;

    /// <summary>Completes when the cache has had every configuration once. The background load does not tell when it has.</summary>
    public async Task EnsureLoadedAsync()
    {
        foreach (string name in _isLoaded ? [] : (await ListAsync()).Except(_inForce.Keys))
        {
            await RefreshAsync(name);
        }
        _isLoaded = true;
    }

    /// <summary>Returns the cached effective configuration for a name.</summary>
    public IReadOnlyDictionary<string, string> Find(string name) => _inForce.GetValueOrDefault(name, None);

    /// <summary>Loads the configurations after startup, once the tree is available, and stops tracking them at shutdown.</summary>
    public void Participate(ISiloLifecycle lifecycle, string name) =>
        lifecycle.Subscribe(
            name,
            StartupStage.Services,
            _ =>
            {
                Load();
                return Task.CompletedTask;
            },
            _ =>
            {
                Dispose();
                return Task.CompletedTask;
            }
        );

    /// <summary>Lists the names that have a configuration.</summary>
    public async Task<IReadOnlyList<string>> ListAsync()
    {
        await _start.Done;
        return await _tree.ListAsync(_root);
    }

    /// <summary>Reads a configuration and its znode version, which is -1 if the znode does not exist.</summary>
    public async Task<(IReadOnlyDictionary<string, string> Configs, int Version)> ReadAsync(string name)
    {
        await _start.Done;
        ZNodeReply reply = await _tree.RequestAsync(ZNodeCaller.Service, new GetDataOperation(PathOf(name)));
        if (!reply.IsOk)
        {
            return reply.Error is ZNodeError.NoNode
                ? (None, -1)
                : throw new TreeRefusedException($"The znode request failed with {reply.Error}: {reply.Message}");
        }
        if (
            (
                TopicConfigNode.TryReadForm(
                    (reply.Data ?? ReadOnlyMemory<byte>.Empty).Span,
                    out IReadOnlyDictionary<string, string> configs
                ) ?? _check(configs)
            ) is
            { } problem
        )
        {
            if (_damage.IsNew(PathOf(name), reply.Stat!.Value.Mzxid))
            {
                LogIllegal(_logger, PathOf(name), problem);
            }
            configs = None;
        }
        return (configs, reply.Stat!.Value.Version);
    }

    /// <summary>Writes a configuration. Returns false and changes nothing if the version does not match.</summary>
    public async Task<bool> TryWriteAsync(string name, IReadOnlyDictionary<string, string> configs, int version)
    {
        string path = PathOf(name);
        ZNodeReply reply =
            version >= 0 && configs.Count == 0 ? await _tree.RequestAsync(ZNodeCaller.Service, new DeleteOperation(path, version))
            : version >= 0
                ? await _tree.RequestAsync(ZNodeCaller.Service, new SetDataOperation(path, TopicConfigNode.Write(configs), version))
            : await CreateAsync(path, configs);
        if (!reply.IsOk && reply.Error is not (ZNodeError.BadVersion or ZNodeError.NodeExists or ZNodeError.NoNode))
        {
            throw new TreeRefusedException($"The znode request failed with {reply.Error}: {reply.Message}");
        }
        await RefreshAsync(name);
        return reply.IsOk;
    }

    /// <inheritdoc/>
    public void Dispose() => _changed.Dispose();

    private void Load() => _changed.Add(Everything);

    private string PathOf(string name) => $"{_root}/{name}";

    // The parents are created with the first configuration, because applications also use the name /config.
    private async Task<ZNodeReply> CreateAsync(string path, IReadOnlyDictionary<string, string> configs)
    {
        var root = new CreateOperation(_root, null, RootAcl);
        CreateOperation[] parents = TopicPaths.ChildOf(TopicPaths.ConfigRoot, _root) is null
            ? [root]
            : [new CreateOperation(TopicPaths.ConfigRoot, null, AclEntry.Open), root];
        foreach (CreateOperation parent in parents)
        {
            ZNodeReply made = await _tree.RequestAsync(ZNodeCaller.Service, parent);
            if (!made.IsOk && made.Error != ZNodeError.NodeExists)
            {
                return made;
            }
        }
        return await _tree.RequestAsync(ZNodeCaller.Service, new CreateOperation(path, TopicConfigNode.Write(configs), _acl));
    }

    private void OnChanged(WatchEvent change)
    {
        if (TopicPaths.ChildOf(_root, change.Path) is { } name)
        {
            _changed.Add(name);
        }
    }

    private async Task RefreshAllAsync()
    {
        foreach (string name in (await ListAsync()).Union(_inForce.Keys))
        {
            _changed.Add(name);
        }
    }

    /// <summary>Updates the cache for a name now.</summary>
    public async Task RefreshAsync(string name)
    {
        await _refreshing.WaitAsync();
        try
        {
            Apply(name, (await ReadAsync(name)).Configs);
        }
        finally
        {
            _refreshing.Release();
        }
    }

    private void Apply(string name, IReadOnlyDictionary<string, string> configs)
    {
        if (configs.Count == 0)
        {
            _inForce.TryRemove(name, out _);
        }
        else
        {
            _inForce[name] = configs;
        }
        Changed?.Invoke(name);
    }

    [LoggerMessage(2613, LogLevel.Warning, "The configuration in the znode {Path} is ignored: {Problem}")]
    private static partial void LogIllegal(ILogger logger, string path, string problem);
}
