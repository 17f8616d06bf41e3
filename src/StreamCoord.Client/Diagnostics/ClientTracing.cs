using System.Diagnostics;
using System.Text;
using StreamCoord.Records;

namespace StreamCoord.Client;

/// <summary>
/// Tracing for this library: one span per sent record and, on request, one for its processing in the same trace. The record header
/// <c>traceparent</c> (W3C Trace Context) links them and is compatible with clients in other languages.
/// </summary>
public static class ClientTracing
{
    /// <summary>The name of the activity source, for <c>AddSource</c> of OpenTelemetry.</summary>
    public const string SourceName = "StreamCoord.Client";

    /// <summary>The record header that carries the context.</summary>
    public const string TraceParentHeader = "traceparent";

    internal const string TraceStateHeader = "tracestate";

    internal static ActivitySource Source { get; } = new(SourceName);

    /// <summary>
    /// Starts a processing span as a child of the record's send span. Returns null if there is no listener. Dispose the span after
    /// processing the record.
    /// </summary>
    public static Activity? StartProcessing(in ConsumedRecord record)
    {
        if (!Source.HasListeners())
        {
            return null;
        }
        ActivityContext.TryParse(
            record.HeaderText(TraceParentHeader),
            record.HeaderText(TraceStateHeader),
            isRemote: true,
            out ActivityContext parent
        );
        Activity? activity = Source.StartActivity($"process {record.Partition.Topic}", ActivityKind.Consumer, parent);
        activity
            ?.SetTag("messaging.system", "streamcoord")
            .SetTag("messaging.operation.name", "process")
            .SetTag("messaging.operation.type", "process")
            .SetTag("messaging.destination.name", record.Partition.Topic)
            .SetTag("messaging.destination.partition.id", record.Partition.Partition)
            .SetTag("messaging.offset", record.Offset.Value);
        return activity;
    }

    internal static ReadOnlyMemory<byte> Bytes(string text) => Encoding.ASCII.GetBytes(text);

    internal static bool IsCarriedBy(ReadOnlySpan<RecordHeader> headers)
    {
        foreach (RecordHeader header in headers)
        {
            if (header.Name == TraceParentHeader)
            {
                return true;
            }
        }
        return false;
    }
}
