using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using StreamCoord.Events;
using StreamCoord.Grains.Brokers;
using StreamCoord.Groups;
using StreamCoord.Groups.Consumer;
using StreamCoord.Groups.Streams;
using StreamCoord.Shares;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Groups;

/// <summary>Stores group configurations. One per silo; thread-safe.</summary>
internal sealed class GroupConfigStore(GroupConfigs definitions, TreeFollowing parts, ILogger<GroupConfigStore> logger)
    : ILifecycleParticipant<ISiloLifecycle>,
        IDisposable
{
    /// <summary>Every client of the tree may set a group's configuration, as with Kafka's own znodes.</summary>
    private static readonly IReadOnlyList<AclEntry> Writable = [new(ZNodePermissions.Read | ZNodePermissions.Write, "world", "anyone")];

    private readonly ConfigFolder _folder = new(GroupConfigPaths.Root, Writable, definitions.CheckStored, parts, logger)
    {
        KeepsLastValid = true,
        SubjectKind = SubjectKinds.Group,
    };
    private readonly ConditionalWeakTable<IReadOnlyDictionary<string, string>, ShareSettings> _parsed = [];

    /// <summary>The supported settings.</summary>
    public GroupConfigs Definitions => definitions;

    /// <inheritdoc cref="ICoordination.AppliedZxid"/>
    public Zxid AppliedZxid => parts.Tree.AppliedZxid;

    /// <summary>Raised after a group's cached configuration is refreshed.</summary>
    public event Action<string> Changed
    {
        add => _folder.Changed += value;
        remove => _folder.Changed -= value;
    }

    /// <summary>The groups with cached overrides. Complete after <see cref="EnsureLoadedAsync"/>.</summary>
    public IEnumerable<string> Configured => _folder.Cached.Select(Uri.UnescapeDataString);

    /// <inheritdoc cref="ConfigFolder.EnsureLoadedAsync"/>
    public Task EnsureLoadedAsync() => _folder.EnsureLoadedAsync();

    /// <summary>Returns a group's session timeout and heartbeat interval.</summary>
    public ConsumerGroupTimes TimesOf(string groupId)
    {
        IReadOnlyDictionary<string, string> configs = _folder.Find(GroupConfigPaths.NameOf(groupId));
        return new ConsumerGroupTimes(
            definitions.Value(configs, GroupConfigs.ConsumerSessionTimeoutMs),
            definitions.Value(configs, GroupConfigs.ConsumerHeartbeatIntervalMs)
        );
    }

    /// <summary>Returns a streams group's cached settings.</summary>
    public StreamsGroupSettings StreamsSettingsOf(string groupId)
    {
        IReadOnlyDictionary<string, string> configs = _folder.Find(GroupConfigPaths.NameOf(groupId));
        return new StreamsGroupSettings(
            definitions.Value(configs, StreamsGroupConfigs.SessionTimeoutMs),
            definitions.Value(configs, StreamsGroupConfigs.HeartbeatIntervalMs),
            definitions.Value(configs, StreamsGroupConfigs.InitialRebalanceDelayMs),
            definitions.Value(configs, StreamsGroupConfigs.StandbyReplicas)
        );
    }

    /// <summary>Returns a share group's cached settings. While some are unread or invalid, retention waits for all its jobs.</summary>
    public ShareSettings SettingsOf(string groupId)
    {
        StoredConfig stored = Find(groupId);
        ShareSettings settings = _parsed.GetValue(stored.InForce, definitions.Shares.Read);
        return stored.IsIncomplete ? settings with { DelaysRetention = true, RetainedBytesMax = long.MaxValue } : settings;
    }

    /// <inheritdoc cref="ConfigFolder.FindStored"/>
    public StoredConfig Find(string groupId) => _folder.FindStored(GroupConfigPaths.NameOf(groupId));

    /// <inheritdoc cref="ConfigFolder.ReadInForceAsync"/>
    public Task<IReadOnlyDictionary<string, string>> ReadInForceAsync(string groupId) =>
        _folder.ReadInForceAsync(GroupConfigPaths.NameOf(groupId));

    /// <summary>Reads a group's configuration, which is unknown just after startup.</summary>
    public Task RefreshAsync(string groupId) => _folder.RefreshAsync(GroupConfigPaths.NameOf(groupId));

    /// <summary>Like <see cref="RefreshAsync"/>, but also sees a change that has not reached this silo yet.</summary>
    public async Task SyncAsync(string groupId)
    {
        await parts.Tree.SyncAsync();
        await RefreshAsync(groupId);
    }

    /// <summary>Lists the groups that have overrides.</summary>
    public async Task<IReadOnlyList<string>> ListAsync() => [.. (await _folder.ListAsync()).Select(Uri.UnescapeDataString)];

    /// <summary>Reads a group's overrides and their version.</summary>
    public Task<(IReadOnlyDictionary<string, string> Configs, ZNodeVersion Version)> ReadAsync(string groupId) =>
        _folder.ReadAsync(GroupConfigPaths.NameOf(groupId));

    /// <inheritdoc cref="ConfigFolder.MayHaveChangedAsync"/>
    public Task<bool> MayHaveChangedAsync(string groupId, Zxid after) =>
        _folder.MayHaveChangedAsync(GroupConfigPaths.NameOf(groupId), after);

    /// <summary>Writes a group's overrides. Returns false and changes nothing if the version does not match.</summary>
    public Task<bool> TryWriteAsync(string groupId, IReadOnlyDictionary<string, string> configs, ZNodeVersion version) =>
        _folder.TryWriteAsync(GroupConfigPaths.NameOf(groupId), configs, version);

    /// <inheritdoc/>
    public void Participate(ISiloLifecycle lifecycle) => _folder.Participate(lifecycle, nameof(GroupConfigStore));

    /// <inheritdoc/>
    public void Dispose() => _folder.Dispose();
}
