namespace StreamCoord.Gateway.Http;

/// <summary>Maps failures to HTTP statuses and Confluent error codes.</summary>
internal static class GatewayErrors
{
    private const int ConfluentBadRequest = 40002;
    private const int ConfluentAuthentication = 40101;
    private const int ConfluentAuthorization = 40301;
    private const int ConfluentPartitionNotFound = 40402;
    private const int ConfluentUnknownTopicOrPartition = 40403;
    private const int ConfluentPayload = 42206;
    private const int ConfluentBatch = 42208;
    private const int ConfluentKafkaError = 50002;
    private const int ConfluentRetriable = 50003;

    /// <summary>Returns the error for a failure reported by a grain.</summary>
    public static GatewayError Of(ErrorCode code, string? message)
    {
        string detail = message ?? $"The request failed with {code.WireName()}.";
        (int status, int confluentCode) = StatusOf(code, detail);
        return new GatewayError(status, code.WireName(), confluentCode, detail);
    }

    /// <summary>An invalid parameter, path or body: 400.</summary>
    public static GatewayError InvalidRequest(string detail) =>
        new(StatusCodes.Status400BadRequest, ErrorCode.InvalidRequest.WireName(), StatusCodes.Status400BadRequest, detail);

    /// <summary>A partition that the topic does not have: 404.</summary>
    public static GatewayError PartitionNotFound(string detail) =>
        new(StatusCodes.Status404NotFound, ErrorCode.UnknownTopicOrPartition.WireName(), ConfluentPartitionNotFound, detail);

    /// <summary>A stream that cannot be resumed, or a version that is no longer kept: 410.</summary>
    public static GatewayError Gone(string detail) => new(StatusCodes.Status410Gone, "HistoryGone", StatusCodes.Status410Gone, detail);

    /// <summary>Any other missing resource: 404.</summary>
    public static GatewayError NotFound(string detail) =>
        new(StatusCodes.Status404NotFound, "NOT_FOUND", StatusCodes.Status404NotFound, detail);

    /// <summary>A well-formed but invalid body: 422.</summary>
    public static GatewayError Unprocessable(string detail) =>
        new(StatusCodes.Status422UnprocessableEntity, ErrorCode.InvalidRequest.WireName(), ConfluentPayload, detail);

    /// <summary>A produce batch with invalid entries: 422.</summary>
    public static GatewayError InvalidBatch(string detail) =>
        new(StatusCodes.Status422UnprocessableEntity, ErrorCode.InvalidRequest.WireName(), ConfluentBatch, detail);

    /// <summary>A write whose condition does not hold: 412.</summary>
    public static GatewayError ConditionFailed(string detail) =>
        new(StatusCodes.Status412PreconditionFailed, "CONDITION_FAILED", StatusCodes.Status412PreconditionFailed, detail);

    /// <summary>A size limit is exceeded: 413.</summary>
    public static GatewayError TooLarge(string detail) => Of(ErrorCode.MessageTooLarge, detail);

    /// <summary>An unsupported content type: 415.</summary>
    public static GatewayError UnsupportedMediaType(string detail) => OfStatus(StatusCodes.Status415UnsupportedMediaType, detail);

    /// <summary>Part of the service is temporarily unavailable: 503.</summary>
    public static GatewayError Unavailable(string detail) =>
        new(StatusCodes.Status503ServiceUnavailable, ErrorCode.RequestTimedOut.WireName(), ConfluentRetriable, detail);

    /// <summary>Authentication is missing or failed: 401.</summary>
    public static GatewayError Unauthenticated(string detail) =>
        new(StatusCodes.Status401Unauthorized, ErrorCode.SaslAuthenticationFailed.WireName(), ConfluentAuthentication, detail);

    /// <summary>A cross-site browser request: 403.</summary>
    public static GatewayError CrossSite(string detail) =>
        new(StatusCodes.Status403Forbidden, "CROSS_SITE", ConfluentAuthorization, detail);

    /// <summary>A change in read-only mode: 403.</summary>
    public static GatewayError ReadOnly() =>
        new(
            StatusCodes.Status403Forbidden,
            "READ_ONLY",
            ConfluentAuthorization,
            "This silo's HTTP API is read-only. Use a silo without StreamCoord:Console:ReadOnly."
        );

    /// <summary>A quota is exceeded: 429, with the time to wait.</summary>
    public static GatewayError Throttled(string detail, TimeSpan wait) =>
        new(
            StatusCodes.Status429TooManyRequests,
            ErrorCode.ThrottlingQuotaExceeded.WireName(),
            StatusCodes.Status429TooManyRequests,
            detail
        )
        {
            IsRetriable = true,
            RetryAfterSeconds = (int)Math.Ceiling(wait.TotalSeconds),
        };

    /// <summary>A bug: 500. Details are logged but not sent to the client.</summary>
    public static GatewayError Internal() => Of(ErrorCode.UnknownServerError, "Internal server error. See the server log for details.");

    /// <summary>Returns the error for a status set by the web server.</summary>
    public static GatewayError OfStatus(int status, string? detail = null) =>
        status switch
        {
            StatusCodes.Status404NotFound => NotFound(detail ?? "No resource exists at this path."),
            StatusCodes.Status405MethodNotAllowed => new(
                status,
                "METHOD_NOT_ALLOWED",
                status,
                detail ?? "This path does not support this method."
            ),
            StatusCodes.Status413PayloadTooLarge => TooLarge(detail ?? "The request's body is too large."),
            StatusCodes.Status415UnsupportedMediaType => new(
                status,
                "UNSUPPORTED_MEDIA_TYPE",
                status,
                detail ?? "This path does not support this content type."
            ),
            < StatusCodes.Status500InternalServerError => new(
                status,
                ErrorCode.InvalidRequest.WireName(),
                status,
                detail ?? "The request is not valid HTTP."
            ),
            _ => Internal(),
        };

    private static (int Status, int ConfluentCode) StatusOf(ErrorCode code, string detail) =>
        code switch
        {
            ErrorCode.UnknownTopicOrPartition or ErrorCode.UnknownTopicId => (
                StatusCodes.Status404NotFound,
                ConfluentUnknownTopicOrPartition
            ),
            ErrorCode.TopicAuthorizationFailed
            or ErrorCode.GroupAuthorizationFailed
            or ErrorCode.ClusterAuthorizationFailed
            or ErrorCode.DelegationTokenAuthorizationFailed
            or ErrorCode.DelegationTokenOwnerMismatch => (StatusCodes.Status403Forbidden, ConfluentAuthorization),
            ErrorCode.DelegationTokenNotFound => (StatusCodes.Status404NotFound, StatusCodes.Status404NotFound),
            ErrorCode.InvalidRecordState => (StatusCodes.Status409Conflict, StatusCodes.Status409Conflict),
            ErrorCode.OffsetOutOfRange => (StatusCodes.Status416RangeNotSatisfiable, StatusCodes.Status416RangeNotSatisfiable),
            ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge => (
                StatusCodes.Status413PayloadTooLarge,
                StatusCodes.Status413PayloadTooLarge
            ),
            ErrorCode.KafkaStorageError when IsDiskFull(detail) => (StatusCodes.Status507InsufficientStorage, ConfluentRetriable),
            ErrorCode.CorruptMessage => (StatusCodes.Status500InternalServerError, ConfluentKafkaError),
            ErrorCode.UnknownServerError or ErrorCode.None => (StatusCodes.Status500InternalServerError, ConfluentKafkaError),
            _ when code.IsRetriable() => (StatusCodes.Status503ServiceUnavailable, ConfluentRetriable),
            _ => (StatusCodes.Status400BadRequest, ConfluentBadRequest),
        };

    private static bool IsDiskFull(string detail) =>
        detail.Contains("disk is full", StringComparison.OrdinalIgnoreCase)
        || detail.Contains("no space", StringComparison.OrdinalIgnoreCase);
}
