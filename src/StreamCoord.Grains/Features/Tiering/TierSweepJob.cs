using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Jobs;
using StreamCoord.Log.Tiering;

namespace StreamCoord.Grains.Tiering;

/// <summary>On the controller, runs the <see cref="TierSweep"/> and the daily <see cref="TierAudit"/>.</summary>
internal sealed class TierSweepJob(
    Controller controller,
    DeletedTopics topics,
    TierAudit audit,
    TierServices services,
    ILogger<TierSweepJob> logger
) : BackgroundJob(new JobSchedule(services.Tier.Options.DeleteDelayMs) { RunsAtStartup = false }, services.Time, logger)
{
    private volatile string?[] _failures = [];

    public IEnumerable<string> Problems => controller.Term is null ? [] : _failures.Concat(audit.Problems).OfType<string>();

    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        if (controller.Term is null)
        {
            _failures = [];
            audit.Reset();
            return;
        }
        var sweep = new TierSweep(services.Tier);
        string? sweeping = await services.Attempts.TryAsync(async () =>
        {
            await topics.ApplyAsync();
            await sweep.RunAsync(stopping);
        });
        string? listing = await services.Attempts.TryAsync(() => audit.RunIfDueAsync(sweep.HasSeenCommand, stopping));
        // Another owner is reported once, by the tier's job.
        _failures = services.Folder.Conflict is not null
            ? []
            :
            [
                sweeping is null ? null : $"Unused objects could not be deleted: {sweeping}",
                listing is null ? null : $"The tier's objects could not be listed: {listing}",
            ];
    }
}
