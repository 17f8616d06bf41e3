using StreamCoord.Processing.Serialization;
using StreamCoord.Processing.Tasks;

namespace StreamCoord.Processing.Operators;

/// <summary>Deserializes the records of one source topic for a task.</summary>
internal abstract class SourceReader
{
    /// <summary>Deserializes a record and runs the downstream operators.</summary>
    /// <exception cref="UnreadableRecordException">The record is unreadable, and the policy is to stop.</exception>
    public abstract void Read(in SourceRecord record);
}

/// <summary>Reads keys and values of these types.</summary>
internal sealed class SourceReader<TKey, TValue>(
    TaskContext task,
    bool isTable,
    ISerde<TKey> keySerde,
    ISerde<TValue> valueSerde,
    Receiver<TKey, TValue> next
) : SourceReader
{
    public override void Read(in SourceRecord record)
    {
        task.Counters.Records++;
        TKey key;
        TValue value = default!;
        try
        {
            if (record.TimestampMs < 0)
            {
                throw new FormatException(
                    "It has no timestamp. Have its producer send one, or set the topic's message.timestamp.type to LogAppendTime."
                );
            }
            key = record.Key.IsNull ? NoKey() : keySerde.Read(record.Key.Span);
            if (!record.Value.IsNull)
            {
                value = valueSerde.Read(record.Value.Span);
            }
        }
        catch (SerdePendingException pending)
        {
            task.Counters.Records--;
            throw new UnreadableRecordException(pending);
        }
#pragma warning disable CA1031 // A serde may throw anything.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            if (task.Unreadable == UnreadableRecordPolicy.Skip)
            {
                task.Counters.Unreadable++;
                return;
            }
            throw new UnreadableRecordException(failure);
        }
        if (!isTable)
        {
            task.StreamTimeMs = Math.Max(task.StreamTimeMs, record.TimestampMs);
        }
        if (!record.Value.IsNull)
        {
            next.Receive(key, value, record.TimestampMs);
        }
        else if (isTable)
        {
            next.ReceiveRemoval(key, record.TimestampMs);
        }
    }

    private static TKey NoKey() =>
        default(TKey) is null
            ? default!
            : throw new FormatException(
                $"It has no key, and {typeof(TKey).Name} is not nullable. Read the topic with keys of another type."
            );
}

/// <summary>The current record is unreadable. The task adds its partition and offset to the message.</summary>
internal sealed class UnreadableRecordException(Exception cause) : Exception(cause.Message, cause);

/// <summary>Writes records, or a table's changes, to a topic.</summary>
internal sealed class Sink<TKey, TValue>(OutputTopic topic, ISerde<TKey> keySerde, ISerde<TValue> valueSerde, OutputBuffer output)
    : Receiver<TKey, TValue>
{
    public override void Receive(TKey key, TValue value, long timestampMs) =>
        output.Add(topic, key, keySerde, value, valueSerde, timestampMs);

    public override void ReceiveRemoval(TKey key, long timestampMs) => output.AddTombstone(topic, key, keySerde, timestampMs);
}

/// <summary>Attaches sinks to streams and tables. Stateless.</summary>
internal static class Sinks
{
    /// <summary>Writes an operator's output to a topic.</summary>
    public static void Add<TKey, TValue>(Outlet<TKey, TValue> outlet, string topic, ISerde<TKey> keySerde, ISerde<TValue> valueSerde)
    {
        var target = new OutputTopic(topic, WindowBytes: WindowBytesOf(keySerde));
        outlet.Add(task => new Sink<TKey, TValue>(target, keySerde, valueSerde, task.Output));
    }

    /// <summary>The size of a serialized key's window suffix, in bytes.</summary>
    public static int WindowBytesOf<TKey>(ISerde<TKey> keySerde) => keySerde is IWindowedSerde windowed ? windowed.WindowBytes : 0;
}
