using System.Data.Common;
using Microsoft.Extensions.Hosting;
using StreamCoord.Brokers;
using StreamCoord.Grains.Replicas;

namespace StreamCoord.Grains.QuorumStore;

/// <summary>Keeps a recent description of the quorum, so that health checks and metrics never wait for it.</summary>
internal sealed class QuorumHealth(IQuorum quorum, ReplicaMetrics metrics, TimeProvider time) : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private volatile QuorumDescription _last = new(0, 0, []);

    public IEnumerable<string> Problems =>
        Down.Select(voter =>
            $"Node {voter.Node} at {voter.Address}, a voter of the quorum, is down. "
            + $"Start it, or run 'streamcoord cluster replace {voter.Node} NEW'."
        );

    private IEnumerable<QuorumNode> Voters => _last.Members.Where(member => member.IsVoter);

    private IEnumerable<QuorumNode> Down => Voters.Where(voter => !voter.IsLive);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        metrics.Meter.CreateObservableGauge("streamcoord.quorum.voters", () => Voters.Count(), "{voter}", "The quorum's voters.");
        metrics.Meter.CreateObservableGauge("streamcoord.quorum.voters_down", () => Down.Count(), "{voter}", "Voters that do not respond.");
        metrics.Meter.CreateObservableGauge("streamcoord.quorum.term", () => _last.Term, "{term}", "Increases with each election.");
        using var timer = new PeriodicTimer(Interval, time);
        do
        {
            try
            {
                _last = await quorum.DescribeAsync().WaitAsync(stoppingToken);
            }
            catch (DbException)
            {
                // DatabaseOutage reports a missing majority.
            }
        } while (await timer.WaitForNextTickAsync(stoppingToken));
    }
}
