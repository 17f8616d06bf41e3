using System.Diagnostics.Metrics;
using OpenTelemetry.Metrics;
using StreamCoord.Brokers;

namespace StreamCoord.Silo.Hosting;

/// <summary>
/// Exports metrics under the Prometheus names of Kafka (the JMX exporter's example configuration) and ZooKeeper, for existing dashboards
/// and alerts. Thread-safe.
/// </summary>
internal sealed class FamiliarMetrics : IDisposable
{
    /// <summary>The meter's name.</summary>
    public const string MeterName = "Familiar";

    /// <summary>Instruments that only need an alias.</summary>
    private static readonly Dictionary<string, string> SecondNames = new()
    {
        ["streamcoord.replication.under_replicated"] = "kafka_server_replicamanager_underreplicatedpartitions",
        ["streamcoord.replication.under_min_isr"] = "kafka_server_replicamanager_underminisrpartitioncount",
        ["streamcoord.replication.replicas"] = "kafka_server_replicamanager_partitioncount",
        ["streamcoord.replication.leaders"] = "kafka_server_replicamanager_leadercount",
        ["streamcoord.replication.isr_shrinks"] = "kafka_server_replicamanager_isrshrinks",
        ["streamcoord.replication.isr_expands"] = "kafka_server_replicamanager_isrexpands",
        ["streamcoord.replication.offline"] = "kafka_controller_kafkacontroller_offlinepartitionscount",
        ["streamcoord.znodes.count"] = "znode_count",
        ["streamcoord.znodes.ephemerals"] = "ephemerals_count",
        ["streamcoord.znodes.sessions"] = "global_sessions",
        ["streamcoord.znodes.watches"] = "watch_count",
        ["streamcoord.zookeeper.connections"] = "num_alive_connections",
        ["streamcoord.zookeeper.outstanding_requests"] = "outstanding_requests",
    };

    private readonly Meter _meter = new(MeterName);
    private readonly MeterListener _listener = new();

    // Running totals, updated with Interlocked on the threads that record measurements.
    private long _bytesIn;
    private long _messagesIn;
    private long _bytesOut;
    private long _flushes;
    private long _flushMicroseconds;

    public FamiliarMetrics(IBrokers brokers, ClusterIdentity identity)
    {
        _meter.CreateObservableGauge(
            "kafka_controller_kafkacontroller_activecontrollercount",
            () => brokers.Controller == identity.NodeId ? 1 : 0,
            null,
            "1 on the active controller."
        );
        _meter.CreateObservableCounter(
            "kafka_server_brokertopicmetrics_bytesin",
            () => Volatile.Read(ref _bytesIn),
            null,
            "Bytes of record batches written."
        );
        _meter.CreateObservableCounter(
            "kafka_server_brokertopicmetrics_messagesin",
            () => Volatile.Read(ref _messagesIn),
            null,
            "Records written."
        );
        _meter.CreateObservableCounter(
            "kafka_server_brokertopicmetrics_bytesout",
            () => Volatile.Read(ref _bytesOut),
            null,
            "Bytes of record batches read for clients."
        );
        _meter.CreateObservableGauge(
            "fsynctime_sum",
            () => Volatile.Read(ref _flushMicroseconds) / 1_000.0,
            null,
            "Total flush time, in milliseconds."
        );
        _meter.CreateObservableGauge("fsynctime_count", () => Volatile.Read(ref _flushes), null, "Flushes.");
        _listener.InstrumentPublished = static (instrument, listener) =>
        {
            if (
                instrument.Name
                is "streamcoord.log.appended"
                    or "streamcoord.log.appended_records"
                    or "streamcoord.log.read"
                    or "streamcoord.log.flush.duration"
            )
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        _listener.SetMeasurementEventCallback<long>((instrument, value, _, _) => Interlocked.Add(ref TotalOf(instrument.Name), value));
        _listener.SetMeasurementEventCallback<double>(
            (_, seconds, _, _) =>
            {
                Interlocked.Increment(ref _flushes);
                Interlocked.Add(ref _flushMicroseconds, (long)(seconds * 1_000_000));
            }
        );
        _listener.Start();
    }

    /// <summary>Returns a view with the instrument's alias, or null if it has none.</summary>
    public static MetricStreamConfiguration? Rename(Instrument instrument) =>
        SecondNames.TryGetValue(instrument.Name, out string? name)
            ? new MetricStreamConfiguration { Name = name, CardinalityLimit = 1 }
            : null;

    /// <inheritdoc/>
    public void Dispose()
    {
        _listener.Dispose();
        _meter.Dispose();
    }

    private ref long TotalOf(string instrument)
    {
        if (instrument == "streamcoord.log.appended")
        {
            return ref _bytesIn;
        }
        if (instrument == "streamcoord.log.read")
        {
            return ref _bytesOut;
        }
        return ref _messagesIn;
    }
}
