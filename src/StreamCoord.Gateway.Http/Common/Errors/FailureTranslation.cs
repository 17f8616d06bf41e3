using System.Text.Json;
using StreamCoord.Backups;
using StreamCoord.Schemas.Registry;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Http;

/// <summary>Maps exceptions to error responses.</summary>
internal static class FailureTranslation
{
    /// <summary>Returns the error for an expected failure, or null if the exception indicates a bug.</summary>
    public static GatewayError? Expected(Exception exception) =>
        exception switch
        {
            RequestException request => request.Error,
            OperationRefusedException refusal => GatewayErrors.Of(refusal.Error, refusal.Detail),
            RegistryException refusal => new GatewayError(refusal.Status, refusal.Error.ToString(), (int)refusal.Error, refusal.Message),
            JsonException json => InvalidJson(json),
            BadHttpRequestException { StatusCode: StatusCodes.Status413PayloadTooLarge } tooLarge => GatewayErrors.TooLarge(
                $"{tooLarge.Message} Send less at a time, or raise "
                    + $"{HttpGatewayOptions.Section}:{nameof(HttpGatewayOptions.RequestBodyBytesMax)}."
            ),
            BadHttpRequestException bad => GatewayErrors.OfStatus(bad.StatusCode, bad.Message),
            InvalidDataException => GatewayErrors.InvalidRequest(
                "The body cannot be decompressed: it is corrupt, truncated, or does not match its Content-Encoding header."
            ),
            BackupFailedException failed => GatewayErrors.Of(
                ErrorCode.KafkaStorageError,
                $"The backup could not be written: {failed.Message}"
            ),
            OutOfMemoryException => GatewayErrors.Unavailable(
                "The silo has no memory available for this request. Retry later or request less data."
            ),
            TimeoutException => GatewayErrors.Unavailable(
                "The partition or topic did not respond in time; the operation may still complete. Try again."
            ),
            CoordinationUnavailableException tree => GatewayErrors.Unavailable(tree.Message),
            OrleansException => GatewayErrors.Unavailable(
                "The part of the cluster that serves this request is starting, stopping or unreachable. "
                    + "A change may still take effect. Try again."
            ),
            _ => null,
        };

    /// <summary>Returns the error for an invalid JSON body. Lines and positions are 1-based.</summary>
    public static GatewayError InvalidJson(JsonException exception)
    {
        long line = (exception.LineNumber ?? 0) + 1;
        long position = (exception.BytePositionInLine ?? 0) + 1;
        return GatewayErrors
            .InvalidRequest($"The JSON cannot be read at line {line}, position {position}: {JsonErrors.Reason(exception)}")
            .With(problem => problem with { Position = position }) with
        {
            Line = line,
        };
    }
}
