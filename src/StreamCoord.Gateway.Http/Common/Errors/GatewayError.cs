using StreamCoord.Api.Models;

namespace StreamCoord.Gateway.Http;

/// <summary>An error response, with the fields of both error formats.</summary>
/// <param name="Status">The HTTP status.</param>
/// <param name="Code">The <c>code</c> of a problem document: <see cref="ErrorCodes.WireName"/> or a gateway-specific code.</param>
/// <param name="ConfluentCode">The <c>error_code</c> in Confluent's format.</param>
/// <param name="Detail">What is wrong and what to do.</param>
internal sealed record GatewayError(int Status, string Code, int ConfluentCode, string Detail)
{
    /// <summary>The line of the body at which it cannot be read, from 1.</summary>
    public long? Line { get; init; }

    /// <summary>Adds the members that only this error has to its problem document.</summary>
    public Func<ApiError, ApiError>? Extend { get; private init; }

    /// <summary>The entity tag of a key's last record, for an error that depends on that record.</summary>
    public string? ETag { get; init; }

    /// <summary>True when the same request may succeed a little later.</summary>
    public bool IsRetriable { get; init; } = Status is StatusCodes.Status503ServiceUnavailable or StatusCodes.Status507InsufficientStorage;

    /// <summary>The Retry-After value of a retriable error.</summary>
    public int RetryAfterSeconds { get; init; } = 1;

    /// <summary>Returns the error with further members for its problem document.</summary>
    public GatewayError With(Func<ApiError, ApiError> members) =>
        this with
        {
            Extend = Extend is { } earlier ? problem => members(earlier(problem)) : members,
        };
}
