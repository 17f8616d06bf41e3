using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Text;
using StreamCoord.Records;

namespace StreamCoord.Client.Diagnostics;

/// <summary>Starts the span of a send, and writes the trace context to its records. Stateless.</summary>
internal static class ProducerTracing
{
    /// <summary>Whether there is a listener, or a context to pass on.</summary>
    public static bool IsWanted => ClientTracing.Source.HasListeners() || Activity.Current is not null;

    /// <summary>
    /// Adds the span's or else the caller's context to the records of one call, except to those that have their own. Returns the span if it
    /// is recorded. It does not become the caller's current span.
    /// </summary>
    [SuppressMessage("Maintainability", "CA1517", Justification = "The loop writes to the records through references.")]
    public static SendSpan? Begin(string topic, Span<OutgoingRecord> records, DnsEndPoint? server)
    {
        Activity? span = ClientTracing.Source.HasListeners() && !records.IsEmpty ? Start(topic, records, server) : null;
        if ((span ?? Activity.Current) is { IdFormat: ActivityIdFormat.W3C } context)
        {
            foreach (ref OutgoingRecord record in records)
            {
                record = Find(record, ClientTracing.TraceParentHeader) is null ? record with { Headers = Inject(context, record) } : record;
            }
        }
        if (span is { IsAllDataRequested: false })
        {
            using var kept = new KeptActivity();
            span.Dispose();
            return null;
        }
        return span is null ? null : new SendSpan(span);
    }

    private static Activity? Start(string topic, ReadOnlySpan<OutgoingRecord> records, DnsEndPoint? server)
    {
        List<KeyValuePair<string, object?>> tags = ClientTracing.ListTags("send", topic, records[0].Partition, server);
        if (records.Length > 1)
        {
            tags.Add(new("messaging.batch.message_count", records.Length));
        }
        List<ActivityLink>? links = null;
        foreach (OutgoingRecord record in records)
        {
            if (
                Find(record, ClientTracing.TraceParentHeader) is { } parent
                && ActivityContext.TryParse(parent, Find(record, ClientTracing.TraceStateHeader), out ActivityContext own)
            )
            {
                (links ??= []).Add(new(own));
            }
        }
        // By the conventions, only a span that its records carry is a producer's.
        ActivityKind kind = links?.Count == records.Length ? ActivityKind.Client : ActivityKind.Producer;
        using var kept = new KeptActivity();
        return ClientTracing.Source.StartActivity($"send {topic}", kind, default(ActivityContext), tags, links);
    }

    private static RecordHeader[] Inject(Activity context, in OutgoingRecord record)
    {
        List<RecordHeader> added = [Header(ClientTracing.TraceParentHeader, context.Id!)];
        if (context.TraceStateString is { Length: > 0 } state)
        {
            added.Add(Header(ClientTracing.TraceStateHeader, state));
        }
        if (context.Baggage.Any() && Find(record, "baggage") is null)
        {
            // The app's propagator decides whether baggage leaves the process, and in which of the two formats.
            DistributedContextPropagator.Current.Inject(context, added, static (headers, name, value) =>
            {
                if (name is "baggage" or "Correlation-Context")
                {
                    ((List<RecordHeader>)headers!).Add(Header(name, value));
                }
            });
        }
        return [.. record.Headers.Span, .. added];
    }

    private static RecordHeader Header(string name, string text) => new(name, Encoding.ASCII.GetBytes(text));

    private static string? Find(in OutgoingRecord record, string name)
    {
        foreach (RecordHeader header in record.Headers.Span)
        {
            if (header.Name == name)
            {
                return Encoding.ASCII.GetString(header.Value.GetValueOrDefault().Span);
            }
        }
        return null;
    }
}
