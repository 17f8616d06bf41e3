using Microsoft.Extensions.Logging;
using StreamCoord.Clocks;
using StreamCoord.Events;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Jobs;
using StreamCoord.Problems;

namespace StreamCoord.Grains.Problems;

/// <summary>
/// After a long downtime, confirms this silo's clock once a silo that trusts its own shows the same time. Until then, it asks the operator.
/// One per silo; thread-safe.
/// </summary>
internal sealed class ClockCheck : BackgroundJob, IProblemSource, IClockConfirmation
{
    private const long DifferenceMsMax = 5 * TimeSpan.MillisecondsPerMinute;

    private static readonly ProblemKind Unconfirmed = new(
        "clock-unconfirmed",
        SubjectKinds.Broker,
        "Retention and other expiry are late by that time, so that a wrong clock deletes nothing."
    );

    private readonly ServiceClock? _clock;
    private readonly IClusterNodes _nodes;
    private readonly IGrainFactory _grains;
    private readonly Attempts _attempts;

    public ClockCheck(IClusterNodes nodes, IGrainFactory grains, Attempts attempts, TimeProvider time, ILogger<ClockCheck> logger)
        : base(new JobSchedule(time is ServiceClock { UnconfirmedGap: not null } ? 2_000 : 0), time, logger)
    {
        (_clock, _nodes, _grains, _attempts) = (time as ServiceClock, nodes, grains, attempts);
        _clock?.AwaitsConfirmation = true;
    }

    public IEnumerable<ClusterProblem> Problems =>
        _clock?.UnconfirmedGap is { } gap
            ?
            [
                Unconfirmed.Of(
                    _nodes.Self,
                    $"The clock of node {_nodes.Self} shows {_clock.GetUtcNow():yyyy-MM-dd}, and the node seems to have been off for "
                        + $"{gap.TotalDays:0} day(s). If that is right, confirm it. Otherwise correct the clock.",
                    $"cluster confirm-clock {_nodes.Self}"
                ),
            ]
            : [];

    public async Task<bool> TryConfirmAsync(NodeId node)
    {
        bool isKnown = _nodes.Running.Contains(node);
        await (isKnown ? ClockOf(node).Confirm() : Task.CompletedTask);
        return isKnown;
    }

    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        if (_clock?.UnconfirmedGap is null)
        {
            Finish();
            return;
        }
        await _attempts.TryEachAsync(
            _nodes.Running.Where(node => node != _nodes.Self),
            node => $"Node {node}",
            async node =>
            {
                if (await ClockOf(node).FindTrustedMs() is { } theirsMs && Math.Abs(theirsMs - Time.Read().NowMs) <= DifferenceMsMax)
                {
                    _clock.Confirm();
                }
            }
        );
    }

    private INodeClockGrain ClockOf(NodeId node) => _grains.GetGrain<INodeClockGrain>(NodeKey.Of(node, ""));
}
