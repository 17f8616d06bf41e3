using System.Diagnostics;
using StreamCoord.Records;

namespace StreamCoord.Client.Diagnostics;

/// <summary>Creates the send span of a record. Stateless.</summary>
internal static class ProducerTracing
{
    /// <summary>Traces a record that will be buffered later, when the caller's span may have ended.</summary>
    public static OutgoingRecord Trace(string topic, in OutgoingRecord record)
    {
        RecordHeader[]? traced = Begin(topic, record, out Activity? activity);
        activity?.Dispose();
        return traced is null ? record : record with { Headers = traced };
    }

    /// <summary>
    /// Starts the span if there is a listener. Returns the record's headers with the span's or the caller's trace context added, or null if
    /// they need no change.
    /// </summary>
    /// <param name="topic">The destination topic.</param>
    /// <param name="record">The record.</param>
    /// <param name="activity">The span, or null. The caller disposes it once the record is buffered.</param>
    public static RecordHeader[]? Begin(string topic, in OutgoingRecord record, out Activity? activity)
    {
        activity = ClientTracing.Source.HasListeners() ? ClientTracing.Source.StartActivity($"send {topic}", ActivityKind.Producer) : null;
        activity
            ?.SetTag("messaging.system", "streamcoord")
            .SetTag("messaging.operation.name", "send")
            .SetTag("messaging.operation.type", "send")
            .SetTag("messaging.destination.name", topic);
        Activity? carried = activity ?? Activity.Current;
        if (carried is not { IdFormat: ActivityIdFormat.W3C, Id: { } id } || ClientTracing.IsCarriedBy(record.Headers.Span))
        {
            return null;
        }
        var parent = new RecordHeader(ClientTracing.TraceParentHeader, ClientTracing.Bytes(id));
        return carried.TraceStateString is { Length: > 0 } state
            ? [.. record.Headers.Span, parent, new RecordHeader(ClientTracing.TraceStateHeader, ClientTracing.Bytes(state))]
            : [.. record.Headers.Span, parent];
    }
}
