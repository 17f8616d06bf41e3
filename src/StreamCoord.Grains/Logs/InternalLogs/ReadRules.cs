namespace StreamCoord.Grains.InternalLogs;

/// <summary>Which faults a read of an <see cref="InternalLog"/> survives. By default, the first one fails it. Immutable.</summary>
internal sealed record ReadRules
{
    /// <summary>Whether corrupt ranges are skipped. Only for logs whose other records are still correct without them.</summary>
    public bool SkipsDamage { get; init; }

    /// <summary>How a failed fetch is repeated; null if it is not.</summary>
    public ReadRetries? Retries { get; init; }
}

/// <summary>Repeats a fetch that failed, for example while the partition's leader changes.</summary>
/// <param name="IsTransient">Whether to retry after an error. Records that are not yet committed count as OFFSET_NOT_AVAILABLE.</param>
/// <param name="Retry">How long to retry at one offset.</param>
internal sealed record ReadRetries(Func<ErrorCode, bool> IsTransient, Retry Retry);
