using Google.Protobuf;

namespace StreamCoord.Grains.ClientMetrics;

/// <summary>Reads OTLP's ExportMetricsServiceResponse. Pure.</summary>
internal static class ExportResponse
{
    private const int PartialSuccessField = 1;
    private const int RejectedPointsField = 1;
    private const int MessageField = 2;
    private const int MessageCharsMax = 300;

    /// <summary>Says what the collector has rejected despite its status of success; null if nothing.</summary>
    public static string? FindRejection(byte[] response)
    {
        try
        {
            ByteString partial = UnsafeByteOperations.UnsafeWrap(response).Values(PartialSuccessField).LastOrDefault(ByteString.Empty);
            // The message can quote a client's metric.
            string message = string.Concat(
                partial.Text(MessageField).Take(MessageCharsMax).Select(each => char.IsControl(each) ? ' ' : each)
            );
            return partial.Varints(RejectedPointsField).LastOrDefault() is > 0 and var count
                ? $"It has rejected {count} of a push's data points: {message}".TrimEnd(' ', ':', '.') + "."
                : null;
        }
        catch (InvalidProtocolBufferException)
        {
            // The body is text or JSON, so only the status counts.
            return null;
        }
    }
}
