namespace StreamCoord.Client;

/// <summary>A newer producer with the same transactional id has fenced this producer. It is no longer usable; dispose it.</summary>
[GenerateSerializer, Alias("StreamCoord.ProducerFencedException")]
public sealed class ProducerFencedException : StreamCoordException
{
    internal ProducerFencedException(ErrorCode code, string transactionalId, string? message)
        : base(
            code,
            $"Another producer with the transactional id '{transactionalId}' has fenced this producer. "
                + $"Dispose this producer. {message}".TrimEnd()
        ) { }
}
