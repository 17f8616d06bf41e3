using StreamCoord.Processing;
using StreamCoord.Processing.Serialization;

namespace StreamCoord.Client.Serialization;

/// <summary>Deserializes the parts of consumed records. Stateless.</summary>
internal static class RecordReads
{
    /// <summary>Returns null on success, or the task after which the read can be repeated.</summary>
    /// <exception cref="UnreadableRecordException">The bytes are not a <typeparamref name="T"/>.</exception>
    public static Task? TryReadPart<T>(this ISerde<T> serde, in ConsumedRecord record, bool isKey, out T? part)
    {
        part = default;
        try
        {
            part = (isKey ? record.Key : record.Value) is { } bytes ? serde.Read(bytes.Span) : default;
            return null;
        }
        catch (SerdePendingException pending)
        {
            return pending.Ready;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            throw new UnreadableRecordException(
                record,
                $"Its {(isKey ? "key" : "value")} is not a valid {typeof(T).Name}: {failure.Message}",
                failure
            );
        }
    }
}
