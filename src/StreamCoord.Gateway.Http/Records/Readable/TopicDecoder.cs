namespace StreamCoord.Gateway.Http.Records;

/// <summary>A request's decoder and the topic that it reads.</summary>
internal sealed record TopicDecoder(RecordDecoder Records, string Topic)
{
    public static TopicDecoder? IfRequested(HttpContext context, string topic) =>
        RecordDecoder.IfRequested(context) is { } decoder ? new(decoder, topic) : null;

    public Task PrepareAsync(ReadOnlyMemory<byte> batches) => Records.PrepareAsync(Topic, batches);
}
