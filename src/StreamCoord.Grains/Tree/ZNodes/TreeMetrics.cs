using System.Diagnostics.Metrics;
using StreamCoord.Coordination.Tree;

namespace StreamCoord.Grains.ZNodes;

/// <summary>The metrics of this silo's tree, and of the sequencer if it runs here. Meter: <c>StreamCoord.ZNodes</c>. Thread-safe.</summary>
internal sealed class TreeMetrics : IDisposable
{
    private static readonly InstrumentAdvice<int> GroupBuckets = new()
    {
        HistogramBucketBoundaries = [1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1024, 4096],
    };

    private readonly Counter<long> _transactions;
    private readonly Counter<long> _refusals;
    private readonly Counter<long> _expired;
    private readonly Histogram<int> _batchRequests;

    public TreeMetrics()
    {
        _transactions = Meter.CreateCounter<long>(
            "streamcoord.znodes.transactions",
            "{transaction}",
            "Transactions accepted by the sequencer."
        );
        _refusals = Meter.CreateCounter<long>("streamcoord.znodes.refusals", "{request}", "Writes rejected by the sequencer.");
        _expired = Meter.CreateCounter<long>("streamcoord.znodes.expired_sessions", "{session}", "Expired sessions.");
        _batchRequests = Meter.CreateHistogram<int>(
            "streamcoord.znodes.batch.requests",
            "{request}",
            "Writes per sequencer call.",
            advice: GroupBuckets
        );
    }

    /// <summary>The meter. Lets a listener select one of several silos in a process.</summary>
    public Meter Meter { get; } = new("StreamCoord.ZNodes");

    public void Dispose() => Meter.Dispose();

    /// <summary>Registers gauges for a tree's size and apply lag.</summary>
    /// <param name="tree">The tree.</param>
    /// <param name="committed">Returns the high watermark known to this silo.</param>
    public void Observe(ZNodeTree tree, Func<Offset> committed)
    {
        Gauge("streamcoord.znodes.count", "{znode}", "Znodes.", () => tree.NodeCount);
        Gauge("streamcoord.znodes.ephemerals", "{znode}", "Ephemeral znodes.", () => tree.EphemeralCount);
        Gauge("streamcoord.znodes.sessions", "{session}", "Live sessions.", () => tree.Sessions.Count);
        Gauge("streamcoord.znodes.watches", "{watch}", "Watches of this silo's connections.", () => tree.WatchCount);
        Meter.CreateObservableGauge(
            "approximate_data_size",
            () => tree.DataBytes,
            description: "Path characters plus data bytes, as in ZooKeeper."
        );
        Meter.CreateObservableGauge(
            "streamcoord.znodes.applied_zxid",
            () => tree.Applied.Value,
            description: "Last zxid applied on this silo."
        );
        Meter.CreateObservableGauge(
            "streamcoord.znodes.apply_lag",
            () => LagOf(tree, committed()),
            "{record}",
            "Committed records not yet applied on this silo."
        );

        void Gauge(string name, string unit, string description, Func<int> read) =>
            Meter.CreateObservableGauge(
                name,
                () =>
                {
                    lock (tree.Gate)
                    {
                        return read();
                    }
                },
                unit,
                description
            );
    }

    public void Decided(int requests, int refused)
    {
        _batchRequests.Record(requests);
        _transactions.Add(requests - refused);
        if (refused > 0)
        {
            _refusals.Add(refused);
        }
    }

    public void Expired() => _expired.Add(1);

    private static long LagOf(ZNodeTree tree, Offset committed)
    {
        lock (tree.Gate)
        {
            return Math.Max(committed - tree.NextOffset, 0);
        }
    }
}
