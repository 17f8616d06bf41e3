using Microsoft.Extensions.Logging;
using StreamCoord.ClientMetrics;
using StreamCoord.Clocks;
using StreamCoord.Grains.Jobs;

namespace StreamCoord.Grains.ClientMetrics;

/// <summary>Gives this silo's <see cref="ClientLedger"/> a clock and a lock, and trims it. Thread-safe.</summary>
internal sealed class RecentClients(ClusterIdentity self, TimeProvider time, ILogger<RecentClients> logger)
    : BackgroundJob(new JobSchedule(SubscriptionConfigs.IntervalMsDefault) { RunsAtStartup = false }, time, logger)
{
    /// <summary>How many clients a silo lists, at about 1 KB each.</summary>
    private const int ClientsMax = 10_000;

    // Guards _ledger.
    private readonly Lock _lock = new();
    private readonly ClientLedger _ledger = new(ClientsMax);

    private long NowMs => Time.Read().SteadyMs;

    /// <inheritdoc cref="ClientLedger.AdmitRequest"/>
    public bool AdmitRequest(ClientInstance client, PushOrder order)
    {
        lock (_lock)
        {
            return _ledger.AdmitRequest(client, order, NowMs);
        }
    }

    /// <inheritdoc cref="ClientLedger.AdmitPush"/>
    public ErrorCode AdmitPush(ClientInstance client, PushOrder order, MetricsPush push)
    {
        lock (_lock)
        {
            return _ledger.AdmitPush(client, order, push, NowMs);
        }
    }

    /// <inheritdoc cref="ClientLedger.Report"/>
    public void Report(ClientInstance client, IReadOnlyList<ClientLatency> latencies)
    {
        lock (_lock)
        {
            _ledger.Report(client, latencies);
        }
    }

    public ClientReport[] List()
    {
        lock (_lock)
        {
            return _ledger.List(self.NodeId, NowMs);
        }
    }

    protected override Task RunRoundAsync(CancellationToken stopping)
    {
        lock (_lock)
        {
            _ledger.Trim(NowMs);
        }
        return Task.CompletedTask;
    }
}
