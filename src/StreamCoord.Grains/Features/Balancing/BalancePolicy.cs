using System.Text.Json;
using System.Text.Json.Serialization;
using StreamCoord.Brokers;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Topics;

namespace StreamCoord.Grains.Balancing;

/// <summary>What operators have told the balancer. Stored as JSON. Immutable.</summary>
internal sealed record BalancePolicy
{
    [JsonConverter(typeof(JsonStringEnumConverter<BalanceMode>))]
    public BalanceMode? Mode { get; init; }

    public long? BytesPerSecond { get; init; }

    public bool IsPaused { get; init; }

    /// <summary>True if the pause also undoes the running moves.</summary>
    public bool CancelsMoves { get; init; }

    public IReadOnlyList<int> Maintenance { get; init; } = [];

    public IReadOnlyList<int> Drained { get; init; } = [];

    /// <summary>Increases with every change, so that the controller knows when to plan again.</summary>
    public int Revision { get; init; }

    /// <summary>The fields of a later version, which a change must keep.</summary>
    [JsonExtensionData]
    public Dictionary<string, JsonElement>? Unknown { get; init; }

    /// <summary>True if no operator has chosen the mode. Not stored.</summary>
    internal bool HasDefaultMode { get; init; }

    /// <summary>True if no operator has chosen the throttle. Not stored.</summary>
    internal bool HasDefaultThrottle { get; init; }

    internal bool IsWorking => Mode != BalanceMode.Off && !IsPaused;

    /// <summary>Removes a broker's marks.</summary>
    public BalancePolicy Without(NodeId broker) =>
        this with
        {
            Maintenance = [.. Maintenance.Except([broker.Value])],
            Drained = [.. Drained.Except([broker.Value])],
        };
}

/// <summary>Keeps the <see cref="BalancePolicy"/> in a znode, which any silo may change. Stateless and thread-safe.</summary>
internal sealed class BalancePolicyStore(ServiceTree tree, ClusterIdentity identity, BalanceOptions options)
{
    private const int AttemptsMax = 5;

    // A restored cluster keeps its operator's settings. Pauses and marks were meant for the original's silos.
    private ProgressNode<BalancePolicy> Open() =>
        new(tree, "/streamcoord/balance-policy", identity.ClusterId)
        {
            Inherit = original => new() { Mode = original.Mode, BytesPerSecond = original.BytesPerSecond },
        };

    /// <summary>Reads this silo's copy. The mode and the throttle are never null in it.</summary>
    public async Task<BalancePolicy> ReadAsync()
    {
        BalancePolicy stored = await Open().ReadAsync() ?? new BalancePolicy();
        return stored with
        {
            Mode = stored.Mode ?? options.Mode ?? BalanceMode.Continuous,
            HasDefaultMode = (stored.Mode ?? options.Mode) is null,
            BytesPerSecond = stored.BytesPerSecond ?? options.BytesPerSecond,
            HasDefaultThrottle = stored.BytesPerSecond is null && options.BytesPerSecond == BalanceOptions.DefaultBytesPerSecond,
        };
    }

    /// <summary>Applies an idempotent change. Durable on completion.</summary>
    /// <exception cref="TreeRefusedException">The znode could not be written.</exception>
    public async Task ChangeAsync(Func<BalancePolicy, BalancePolicy> change)
    {
        for (int attempt = 1; ; attempt++)
        {
            await tree.SyncAsync();
            ProgressNode<BalancePolicy> node = Open();
            BalancePolicy stored = await node.ReadAsync() ?? new BalancePolicy();
            try
            {
                await node.WriteAsync(change(stored) with { Revision = stored.Revision + 1 });
                return;
            }
            catch (TreeRefusedException) when (attempt < AttemptsMax)
            {
                // Another silo has changed it meanwhile.
            }
        }
    }
}
