using System.Diagnostics.Metrics;

namespace StreamCoord.Grains.Tables;

/// <summary>The metrics of the tables that this silo writes. Thread-safe.</summary>
internal sealed class TableMetrics : IDisposable
{
    private readonly Meter _meter = new("StreamCoord.Tables");

    public TableMetrics(Func<IEnumerable<LedTable>> tables)
    {
        Rows = _meter.CreateCounter<long>("streamcoord.table.rows", "{row}", "The rows that were added to tables.");
        RestRows = _meter.CreateCounter<long>("streamcoord.table.rest_rows", "{row}", "The rows with a value that no column holds.");
        BadRecords = _meter.CreateCounter<long>("streamcoord.table.bad_records", "{record}", "The records that could not be decoded.");
        _meter.CreateObservableGauge(
            "streamcoord.table.lag",
            () => tables().Select(table => new Measurement<long>(table.LagOffsets, TagOf(table.Topic))),
            "{record}",
            "The offsets that a table lacks."
        );
        _meter.CreateObservableGauge(
            "streamcoord.table.failing",
            () => tables().Count(table => table.Problem is not null),
            "{table}",
            "The tables that cannot be written."
        );
    }

    public Counter<long> Rows { get; }

    public Counter<long> RestRows { get; }

    public Counter<long> BadRecords { get; }

    public static KeyValuePair<string, object?> TagOf(TableTopic topic) => new("topic", topic.Name);

    public void Dispose() => _meter.Dispose();
}
