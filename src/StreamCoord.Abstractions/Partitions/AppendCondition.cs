using System.Globalization;
using System.Text;

namespace StreamCoord.Partitions;

/// <summary>What an <see cref="AppendCondition"/> compares.</summary>
public enum ConditionKind : byte
{
    /// <summary>In every partition, the key has no record, or its last one is a tombstone.</summary>
    KeyAbsent,

    /// <summary>The key's last record, which may be a tombstone, has the offset.</summary>
    KeyOffset,

    /// <summary>The record gets the offset, so nothing else was written to the partition.</summary>
    NextOffset,
}

/// <summary>
/// A condition under which a record may be appended. It travels in the record header <see cref="HeaderName"/>, which only topics with
/// <see cref="Topics.TopicConfigs.KeyIndex"/> interpret. If one record's condition fails, its whole batch is refused.
/// </summary>
public readonly record struct AppendCondition
{
    /// <summary>The header's name. Its value is <c>key-absent</c>, <c>key-offset=N</c> or <c>next-offset=N</c>.</summary>
    public const string HeaderName = "streamcoord.if";

    /// <summary>Each condition costs the log writer a search. librdkafka puts this many records in a batch at most.</summary>
    internal const int PerAppendMax = 10_000;

    private AppendCondition(ConditionKind kind, Offset offset) => (Kind, Offset) = (kind, offset);

    /// <summary><see cref="HeaderName"/> in UTF-8.</summary>
    public static ReadOnlySpan<byte> HeaderNameUtf8 => "streamcoord.if"u8;

    /// <summary>In every partition, the key has no record, or its last one is a tombstone.</summary>
    public static AppendCondition KeyAbsent => default;

    /// <summary>What is compared.</summary>
    public ConditionKind Kind { get; }

    /// <summary>The expected offset. <see cref="ConditionKind.KeyAbsent"/> does not use it.</summary>
    public Offset Offset { get; }

    /// <summary>The key's last record has this offset.</summary>
    public static AppendCondition KeyOffset(Offset last) => Of(ConditionKind.KeyOffset, last);

    /// <summary>The record gets this offset.</summary>
    public static AppendCondition NextOffset(Offset next) => Of(ConditionKind.NextOffset, next);

    /// <summary>Parses a header's value.</summary>
    public static bool TryParse(ReadOnlySpan<byte> value, out AppendCondition condition)
    {
        condition = KeyAbsent;
        return value.SequenceEqual("key-absent"u8)
            || TryParse(value, "key-offset="u8, ConditionKind.KeyOffset, ref condition)
            || TryParse(value, "next-offset="u8, ConditionKind.NextOffset, ref condition);
    }

    /// <summary>Encodes the condition as a header's value.</summary>
    public byte[] ToHeaderValue() => Encoding.ASCII.GetBytes(ToString());

    /// <summary>The header's value as text.</summary>
    public override string ToString() =>
        Kind == ConditionKind.KeyAbsent
            ? "key-absent"
            : string.Create(CultureInfo.InvariantCulture, $"{(Kind == ConditionKind.KeyOffset ? "key" : "next")}-offset={Offset.Value}");

    private static AppendCondition Of(ConditionKind kind, Offset offset)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(offset.Value, nameof(offset));
        return new(kind, offset);
    }

    private static bool TryParse(ReadOnlySpan<byte> value, ReadOnlySpan<byte> prefix, ConditionKind kind, ref AppendCondition condition)
    {
        // The parser would ignore trailing zero bytes.
        if (
            !value.StartsWith(prefix)
            || value[^1] == 0
            || !long.TryParse(value[prefix.Length..], NumberStyles.None, CultureInfo.InvariantCulture, out long offset)
        )
        {
            return false;
        }
        condition = new(kind, new Offset(offset));
        return true;
    }
}

/// <summary>How an append treats the <see cref="AppendCondition"/> headers of its records.</summary>
public enum ConditionHandling : byte
{
    /// <summary>They are checked if the topic has a key index. Otherwise, they are headers like any other.</summary>
    IfIndexed,

    /// <summary>They are checked. A topic without a key index refuses the append with <see cref="ErrorCode.InvalidRequest"/>.</summary>
    Required,

    /// <summary>They are not checked, because the records are copies of records that were accepted before.</summary>
    Ignored,
}

/// <summary>A record whose <see cref="AppendCondition"/> does not hold.</summary>
/// <param name="RecordIndex">The record's position in the append, from 0.</param>
/// <param name="Current">
/// The offset of the key's last record, or <see cref="Offset.None"/> if it has none. For <see cref="ConditionKind.NextOffset"/>, the
/// partition's next offset.
/// </param>
/// <param name="IsWithinBatch">
/// True if only an earlier record of the same append broke the condition. It may hold if the record is sent on its own.
/// </param>
/// <param name="Message">Says what was expected, and what the log has.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.AppendConflict")]
public sealed record AppendConflict(
    [property: Id(0)] int RecordIndex,
    [property: Id(1)] Offset Current,
    [property: Id(2)] bool IsWithinBatch,
    [property: Id(3)] string Message
)
{
    /// <summary>True if the condition's <see cref="ConditionOrigin"/> is another topic. The key was then not looked up.</summary>
    [Id(4)]
    public bool IsOfAnotherTopic { get; init; }

    /// <summary>Set if the key is in another partition than the append. <see cref="Current"/> is then an offset of that one.</summary>
    [Id(5)]
    internal int? Partition { get; init; }
}

/// <summary>Binds a record's <see cref="AppendCondition"/> to a topic id. It holds in no later topic of the same name.</summary>
/// <param name="RecordIndex">The record's position in the append, from 0.</param>
/// <param name="TopicId">The topic from which the condition's offset was read.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.ConditionOrigin")]
public readonly record struct ConditionOrigin([property: Id(0)] int RecordIndex, [property: Id(1)] TopicId TopicId)
{
    /// <summary>
    /// The timestamp of the record that was read, or null. After a restore or a rollback, it tells that record from another of its key
    /// that has got the same offset.
    /// </summary>
    [Id(2)]
    public long? TimestampMs { get; init; }

    /// <summary>The CRC-32C of that record's value, or null. It tells records apart whose writers set the same timestamp.</summary>
    [Id(3)]
    internal uint? ValueCrc { get; init; }
}
