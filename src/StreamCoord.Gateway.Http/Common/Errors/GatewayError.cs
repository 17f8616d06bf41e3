namespace StreamCoord.Gateway.Http;

/// <summary>An error response, with the fields of both error formats.</summary>
/// <param name="Status">The HTTP status.</param>
/// <param name="Code">The <c>code</c> of a problem document: <see cref="ErrorCodes.WireName"/> or a gateway-specific code.</param>
/// <param name="ConfluentCode">The <c>error_code</c> in Confluent's format.</param>
/// <param name="Detail">What is wrong and what to do.</param>
internal sealed record GatewayError(int Status, string Code, int ConfluentCode, string Detail)
{
    /// <summary>Further members of the problem document.</summary>
    public IReadOnlyList<(string Name, long Value)> Extensions { get; init; } = [];

    /// <summary>Where an import that failed can be resumed; null for every other failure.</summary>
    public string? Resume { get; init; }

    /// <summary>The entity tag of a key's last record, for an error that depends on that record.</summary>
    public string? ETag { get; init; }

    /// <summary>The partitions that have a key, if there are several.</summary>
    public IReadOnlyList<int>? Partitions { get; init; }

    /// <summary>True when the same request may succeed a little later.</summary>
    public bool IsRetriable { get; init; } = Status is StatusCodes.Status503ServiceUnavailable or StatusCodes.Status507InsufficientStorage;

    /// <summary>The Retry-After value of a retriable error.</summary>
    public int RetryAfterSeconds { get; init; } = 1;

    /// <summary>The result code of each operation of a failed multi, in order; null for other errors.</summary>
    public IReadOnlyList<string>? Results { get; init; }
}
