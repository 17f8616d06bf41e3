using System.Globalization;
using StreamCoord.Brokers;
using StreamCoord.Grains.Topics;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Brokers;

/// <summary>
/// This silo's effective broker configs: the startup options, plus the dynamic configs once they are read from the tree. Depends on no
/// other service, because the tree's own log uses it. Thread-safe.
/// </summary>
internal sealed class BrokerSettingsInForce(TopicOptions options)
{
    private static readonly IReadOnlyDictionary<string, string> None = new Dictionary<string, string>();

    private readonly TaskCompletionSource _loaded = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private volatile Snapshot _snapshot = new(new(None, None, options.Defaults), IsComplete: false);

    /// <summary>Raised when the effective configs change.</summary>
    public event Action? Changed;

    /// <summary>The effective configs.</summary>
    public BrokerSettings Current => _snapshot.Settings;

    /// <summary>The effective configs together with whether they are complete.</summary>
    public Snapshot Latest => _snapshot;

    /// <summary>Completes when the dynamic configs have been read once.</summary>
    public Task Loaded => _loaded.Task;

    /// <summary>The default partition count for new topics.</summary>
    public int Partitions => Number(BrokerConfigTable.Partitions) ?? options.DefaultPartitions;

    /// <summary>The default replication factor for new topics.</summary>
    public short ReplicationFactor => (short)(Number(BrokerConfigTable.DefaultReplicationFactor) ?? options.DefaultReplicationFactor);

    /// <summary>
    /// The replication factor of a new topic that names none. A factor that an operator has set is a demand. The built-in one is lowered
    /// while the cluster is too small for it, and the balancer adds the missing replicas when silos join.
    /// </summary>
    public short ReplicationFactorAmong(int nodeCount) =>
        options.HasBuiltInFactor && Find(BrokerConfigTable.DefaultReplicationFactor) is null
            ? (short)Math.Clamp(nodeCount, 1, ReplicationFactor)
            : ReplicationFactor;

    /// <summary>Whether a topic is created on first use.</summary>
    public bool AutoCreate => Find(BrokerConfigTable.AutoCreateTopics) is { } value ? bool.Parse(value) : options.AutoCreate;

    /// <summary>Whether topics can be deleted.</summary>
    public bool DeletesTopics => Find(BrokerConfigTable.DeleteTopics) is not { } value || bool.Parse(value);

    /// <summary>Whether topics commit on a majority unless they say otherwise; null until the tree has been read.</summary>
    public bool? CommitsOnMajority => Loaded.IsCompleted ? Find(TopicConfigs.CommitRule) != CommitRules.InSync : null;

    /// <summary>Applies the dynamic configs. For one caller at a time.</summary>
    /// <param name="own">Those of this broker.</param>
    /// <param name="shared">Those of the cluster.</param>
    /// <param name="isRead">False while only a part of them has been read.</param>
    /// <param name="isIncomplete">Whether some are not understood.</param>
    public void Set(IReadOnlyDictionary<string, string> own, IReadOnlyDictionary<string, string> shared, bool isRead, bool isIncomplete)
    {
        _snapshot = new(new BrokerSettings(own, shared, options.Defaults), IsComplete: isRead && !isIncomplete);
        if (isRead)
        {
            _loaded.TrySetResult();
        }
        Changed?.Invoke();
    }

    private string? Find(string name) => Current.Find(name).FirstOrDefault()?.Value;

    private int? Number(string name) => Find(name) is { } value ? int.Parse(value, CultureInfo.InvariantCulture) : null;

    /// <summary>The configs, and whether all stored ones are read and understood. Until then, nothing may be deleted by them.</summary>
    internal sealed record Snapshot(BrokerSettings Settings, bool IsComplete);
}
