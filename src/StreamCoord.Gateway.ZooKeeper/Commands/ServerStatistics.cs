using System.Diagnostics.Metrics;
using System.Globalization;
using System.Reflection;
using System.Text.Json.Nodes;
using StreamCoord.Gateway.ZooKeeper.Connections;
using StreamCoord.Gateway.ZooKeeper.Sessions;

namespace StreamCoord.Gateway.ZooKeeper.Commands;

/// <summary>The gateway's statistics over all open and closed connections, since startup or the last reset. Thread-safe.</summary>
/// <remarks>A reset does not affect the exported request and message counts.</remarks>
internal sealed class ServerStatistics : IDisposable
{
    private static readonly System.Version ProductVersion = new(
        Assembly.GetExecutingAssembly().GetCustomAttribute<AssemblyFileVersionAttribute>()!.Version
    );

    private readonly Meter _meter = new("StreamCoord.ZooKeeper");
    private readonly SessionConnections _sessions;
    private readonly TimeProvider _time;
    private readonly long _startedTimestamp;

    // Guards _ended and _before.
    private readonly Lock _gate = new();

    // The totals of closed connections. A reset clears only their latencies.
    private Totals _ended = Totals.None;

    // The totals at the last reset. Now subtracts their counts.
    private Totals _before = Totals.None;

    public ServerStatistics(SessionConnections sessions, TimeProvider time)
    {
        (_sessions, _time, _startedTimestamp) = (sessions, time, time.GetTimestamp());
        _meter.CreateObservableGauge(
            "streamcoord.zookeeper.connections",
            () => _sessions.Count,
            "{connection}",
            "Connections with a session."
        );
        _meter.CreateObservableGauge("streamcoord.zookeeper.outstanding_requests", () => Outstanding, "{request}", "Requests in flight.");
        _meter.CreateObservableCounter("streamcoord.zookeeper.requests", () => Ever().ReceivedCount, "{request}", "Requests received.");
        _meter.CreateObservableCounter("streamcoord.zookeeper.messages", () => Ever().SentCount, "{message}", "Replies and events sent.");

        // ZooKeeper's Prometheus metric names.
        _meter.CreateObservableGauge("packets_received", () => Ever().ReceivedCount, null, "Requests received.");
        _meter.CreateObservableGauge("packets_sent", () => Ever().SentCount, null, "Replies and events sent.");
        _meter.CreateObservableGauge("avg_latency", () => Now().MeanMs, null, "Mean request latency, in milliseconds.");
        _meter.CreateObservableGauge("min_latency", () => Now().ShortestMs, null, "Minimum request latency, in milliseconds.");
        _meter.CreateObservableGauge("max_latency", () => Now().LatencyMaxMs, null, "Maximum request latency, in milliseconds.");
        _meter.CreateObservableGauge("open_file_descriptor_count", FileDescriptors.CountOpen, null, "Open files and sockets.");
    }

    /// <summary>The reported version: the emulated ZooKeeper version, which tools check, followed by StreamCoord's own.</summary>
    public static string Version { get; } =
        string.Create(CultureInfo.InvariantCulture, $"3.9.5-StreamCoord-{ProductVersion.ToString(3)}, built on 1970-01-01 00:00 UTC");

    /// <summary>The number of requests in flight.</summary>
    public long Outstanding => _sessions.All.Sum(one => one.Value.Outstanding);

    /// <summary>How long the gateway has run.</summary>
    public TimeSpan Uptime => _time.GetElapsedTime(_startedTimestamp);

    /// <inheritdoc/>
    public void Dispose() => _meter.Dispose();

    /// <summary>Adds a closed connection to the totals.</summary>
    public void Ended(ConnectionStatistics connection)
    {
        lock (_gate)
        {
            _ended = _ended.Add(connection);
        }
    }

    /// <summary>Returns the current totals. May miss a connection that is closing concurrently.</summary>
    public Totals Now()
    {
        Totals totals = Ever();
        lock (_gate)
        {
            return totals with
            {
                ReceivedCount = totals.ReceivedCount - _before.ReceivedCount,
                SentCount = totals.SentCount - _before.SentCount,
            };
        }
    }

    /// <summary>Resets the server statistics (srst), but not the per-connection statistics.</summary>
    public void Reset()
    {
        foreach ((SessionId _, ZooKeeperConnection connection) in _sessions.All)
        {
            connection.Statistics.ServerLatency.Reset();
        }
        lock (_gate)
        {
            _ended = Totals.None with { ReceivedCount = _ended.ReceivedCount, SentCount = _ended.SentCount };
        }
        Totals now = Ever();
        lock (_gate)
        {
            _before = now;
        }
    }

    // Counts are since startup; latencies are since the last reset.
    private Totals Ever()
    {
        Totals totals;
        lock (_gate)
        {
            totals = _ended;
        }
        foreach ((SessionId _, ZooKeeperConnection connection) in _sessions.All)
        {
            totals = totals.Add(connection.Statistics);
        }
        return totals;
    }

    /// <summary>Sums over connections. Immutable.</summary>
    /// <param name="ReceivedCount">Requests.</param>
    /// <param name="SentCount">Replies and events.</param>
    /// <param name="LatencyCount">Requests that got a reply.</param>
    /// <param name="LatencyTotalMs">The sum of their latencies.</param>
    /// <param name="LatencyMinMs">The minimum latency, or <c>long.MaxValue</c> without samples.</param>
    /// <param name="LatencyMaxMs">The maximum latency.</param>
    internal sealed record Totals(
        long ReceivedCount,
        long SentCount,
        long LatencyCount,
        long LatencyTotalMs,
        long LatencyMinMs,
        long LatencyMaxMs
    )
    {
        /// <summary>Empty totals.</summary>
        public static Totals None { get; } = new(0, 0, 0, 0, long.MaxValue, 0);

        /// <summary>The minimum latency, or 0 without samples.</summary>
        public long ShortestMs => LatencyCount == 0 ? 0 : LatencyMinMs;

        /// <summary>The mean latency, or 0 without samples.</summary>
        public double MeanMs => LatencyCount == 0 ? 0 : (double)LatencyTotalMs / LatencyCount;

        /// <summary>The mean as ZooKeeper writes it. Milliseconds.</summary>
        public string MeanText => MeanMs.ToString("0.0###", CultureInfo.InvariantCulture);

        /// <summary>The mean in milliseconds, as a JSON number.</summary>
        public JsonNode MeanJson => JsonNode.Parse(MeanText)!;

        /// <summary>Returns the totals with a connection added.</summary>
        public Totals Add(ConnectionStatistics connection) =>
            new(
                ReceivedCount + connection.ReceivedTotal,
                SentCount + connection.SentTotal,
                LatencyCount + connection.ServerLatency.Count,
                LatencyTotalMs + connection.ServerLatency.TotalMs,
                connection.ServerLatency.Count == 0 ? LatencyMinMs : Math.Min(LatencyMinMs, connection.ServerLatency.MinMs),
                Math.Max(LatencyMaxMs, connection.ServerLatency.MaxMs)
            );
    }
}
