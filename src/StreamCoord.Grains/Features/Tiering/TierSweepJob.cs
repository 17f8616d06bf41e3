using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Topics;
using StreamCoord.Log.Tiering;

namespace StreamCoord.Grains.Tiering;

/// <summary>On the controller, removes the manifests of deleted topics, and runs the <see cref="TierSweep"/>.</summary>
internal sealed class TierSweepJob(Controller controller, ServiceTree tree, TierServices services, ILogger<TierSweepJob> logger)
    : BackgroundJob(new JobSchedule(services.Tier.Options.DeleteDelayMs) { RunsAtStartup = false }, services.Time, logger)
{
    private TierSweep? _sweep;
    private volatile string? _problem;

    public string? Problem => _problem is { } problem ? $"Unused objects could not be deleted: {problem}" : null;

    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        _sweep = controller.Term is null ? null : _sweep ?? new TierSweep(services.Tier);
        _problem = _sweep is null
            ? null
            : await Attempts.TryAsync(async () =>
            {
                await ForgetDeletedTopicsAsync();
                await _sweep.RunAsync(stopping);
            });
    }

    // The cache of names may lag, so it only says when to read the topics themselves.
    private async Task ForgetDeletedTopicsAsync()
    {
        List<TierPartition> unknown =
        [
            .. (await services.Catalog.ListAsync()).Where(each => services.Names.FindName(each.TopicId) is null),
        ];
        foreach (string name in unknown.Count == 0 ? [] : await tree.ListAsync(TopicPaths.Topics))
        {
            TopicId? present = (await services.Topics.ReadAsync(name))?.TopicId;
            unknown.RemoveAll(each => each.TopicId == present);
        }
        foreach (TierPartition partition in unknown)
        {
            await services.Catalog.DeleteAsync(partition);
        }
    }
}
