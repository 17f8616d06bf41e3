namespace StreamCoord.Records;

/// <summary>The reasons why a batch can be invalid.</summary>
public enum BatchProblem
{
    /// <summary>The batch is valid.</summary>
    None,

    /// <summary>The data is shorter than the declared batch length, or than a header.</summary>
    Truncated,

    /// <summary>The length field is invalid or does not match the size of the data.</summary>
    BadLength,

    /// <summary>The batch is larger than the topic allows.</summary>
    TooLarge,

    /// <summary>The format is not version 2.</summary>
    UnsupportedMagic,

    /// <summary>The CRC does not match the bytes.</summary>
    CrcMismatch,

    /// <summary>The record count is not positive or does not match the offset range.</summary>
    BadRecordCount,

    /// <summary>The records' offset deltas are not 0, 1, 2 and so on.</summary>
    BadOffsetDelta,

    /// <summary>A client sent a control batch.</summary>
    ControlBatch,

    /// <summary>The producer's id, epoch and sequence number contradict each other.</summary>
    BadProducerFields,

    /// <summary>A record of a compacted topic has no key.</summary>
    MissingKey,

    /// <summary>A timestamp is too far from the leader's clock, or of a type that clients may not set.</summary>
    BadTimestamp,

    /// <summary>The compression codec does not exist or may not be used here.</summary>
    UnsupportedCodec,

    /// <summary>The records cannot be decompressed.</summary>
    BadCompression,

    /// <summary>The records take more memory than allowed when decompressed.</summary>
    DecompressedTooLarge,

    /// <summary>A length field exceeds the bounds of its record, or bytes remain after the last record.</summary>
    MalformedRecord,

    /// <summary><see cref="BatchRules.Filter"/> refused a record.</summary>
    FilteredRecord,

    /// <summary>The records are compressed in a way that Kafka's Java client cannot read.</summary>
    UnreadableByJava,
}
