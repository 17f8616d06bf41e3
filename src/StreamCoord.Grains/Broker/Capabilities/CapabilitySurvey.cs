using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Jobs;

namespace StreamCoord.Grains.Capabilities;

/// <summary>
/// Keeps the records of capabilities true. Every silo records what the running silos have, because older ones do not. The controller
/// records the uses that began without a record, and ends those that are over, so that going back stays possible.
/// </summary>
internal sealed partial class CapabilitySurvey(
    CapabilityGate gate,
    CapabilityStore store,
    IEnumerable<ICapabilityUser> users,
    IClusterNodes nodes,
    Controller controller,
    TreeFollowing tree,
    ILogger<CapabilitySurvey> logger
) : BackgroundJob(new JobSchedule(IntervalMs), tree.Time, logger)
{
    private const int IntervalMs = 25_000;

    // Recorded, but not found by the last survey. A use is recorded before it is stored, so one survey proves nothing. Only surveys use it.
    private Capability[] _unused = [];

    /// <summary>Compares the recorded uses with the real ones. For one caller at a time.</summary>
    internal async Task SurveyUsesAsync()
    {
        (Capability[] unusedBefore, _unused) = (_unused, []);
        await tree.Tree.SyncAsync();
        // Read before the uses are listed. A use that begins later renews its record, and so prevents the deletion.
        CapabilityRecords before = store.Current;
        Capability[] used = [.. (await Task.WhenAll(users.Select(user => user.ListUsedAsync()))).SelectMany(found => found).Distinct()];
        // A share group also runs beside older silos, and then uses nothing that they lack.
        await gate.RecordAsync(used.Select(capability => capability.For(capability.Name)).Where(use => gate.FindObstacle(use) is null));
        Capability[] unused = [.. gate.Own.All.Except(used).Where(capability => store.Current.InUse.ContainsKey(capability.Name))];
        foreach (Capability capability in unused)
        {
            await (
                unusedBefore.Contains(capability) && before.Ending.TryGetValue(capability.Name, out int version)
                    ? store.EndUseAsync(capability, version)
                    : store.AnnounceEndAsync(capability)
            );
        }
        _unused = unused;
    }

    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        await tree.Start.Done;
        await (nodes is LoneNode ? Task.CompletedTask : RecordSilosAsync());
        if (controller.Term is not null)
        {
            await SurveyUsesAsync();
        }
    }

    // A round fails whenever a coordinator or the tree changes its leader, and the records then stay as they are.
    protected override void LogFailure(Exception failure, TimeSpan retryDelay)
    {
        if (failure is not MissingCapabilityException)
        {
            LogPostponed(logger, failure.Message);
        }
    }

    private async Task RecordSilosAsync()
    {
        foreach (NodeId node in nodes.Alive.Select(replica => replica.Node))
        {
            ImmutableHashSet<string>? recorded = store.Current.Silos.GetValueOrDefault(node);
            // Another silo may be newer, and have capabilities that this one does not know.
            ImmutableHashSet<string> unknown = node == nodes.Self ? [] : recorded?.Except(gate.Own.Names) ?? [];
            if (gate.FindRunning(node)?.Union(unknown) is { } names && recorded?.SetEquals(names) != true)
            {
                await store.RecordSiloAsync(node, names);
            }
        }
    }

    [LoggerMessage(2561, LogLevel.Information, "The records of capabilities could not be updated; retrying: {Reason}")]
    private static partial void LogPostponed(ILogger logger, string reason);
}
