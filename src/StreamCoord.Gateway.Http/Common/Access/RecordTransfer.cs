using StreamCoord.Security;

namespace StreamCoord.Gateway.Http;

/// <summary>
/// Endpoint metadata: the byte-rate quota for an endpoint that transfers records. Implied by a <see cref="TopicNeeds"/> of Read or Write.
/// Immutable.
/// </summary>
internal sealed record RecordTransfer(QuotaKind Kind)
{
    /// <summary>The endpoint receives records.</summary>
    public static RecordTransfer In { get; } = new(QuotaKind.ProducerByteRate);

    /// <summary>The endpoint sends records.</summary>
    public static RecordTransfer Out { get; } = new(QuotaKind.ConsumerByteRate);

    /// <summary>Returns an endpoint's transfer direction, or null if it transfers no records.</summary>
    public static RecordTransfer? Of(Endpoint? endpoint) =>
        endpoint?.Metadata.GetMetadata<RecordTransfer>()
        ?? endpoint?.Metadata.GetMetadata<TopicNeeds>()?.Operation switch
        {
            AclOperation.Write => In,
            AclOperation.Read => Out,
            _ => null,
        };
}
