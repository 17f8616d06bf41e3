namespace StreamCoord.Records;

/// <summary>Maps a <see cref="BatchProblem"/> to an error code and message.</summary>
public static class BatchProblems
{
    /// <summary>Returns the error code for the append response.</summary>
    public static ErrorCode ToErrorCode(this BatchProblem problem) =>
        problem switch
        {
            BatchProblem.None => ErrorCode.None,
            BatchProblem.TooLarge or BatchProblem.DecompressedTooLarge => ErrorCode.MessageTooLarge,
            BatchProblem.UnsupportedMagic => ErrorCode.UnsupportedForMessageFormat,
            BatchProblem.BadTimestamp => ErrorCode.InvalidTimestamp,
            BatchProblem.UnsupportedCodec => ErrorCode.UnsupportedCompressionType,
            BatchProblem.BadRecordCount
            or BatchProblem.BadOffsetDelta
            or BatchProblem.ControlBatch
            or BatchProblem.BadProducerFields
            or BatchProblem.MissingKey
            or BatchProblem.FilteredRecord
            or BatchProblem.UnreadableByJava
            or BatchProblem.MalformedRecord => ErrorCode.InvalidRecord,
            _ => ErrorCode.CorruptMessage,
        };

    /// <summary>Returns the error message; empty if there is no problem.</summary>
    public static string Describe(this BatchProblem problem) =>
        problem switch
        {
            BatchProblem.None => "",
            BatchProblem.Truncated => "The batch is truncated: it is shorter than its declared length.",
            BatchProblem.BadLength => "The batch's length field is invalid.",
            BatchProblem.TooLarge => "The batch is larger than max.message.bytes of the topic.",
            BatchProblem.UnsupportedMagic => "The batch does not use message format 2, the only supported format.",
            BatchProblem.CrcMismatch => "The batch's CRC does not match its bytes.",
            BatchProblem.BadRecordCount => "The batch's record count does not match its offset range.",
            BatchProblem.BadOffsetDelta => "The offset deltas of the batch's records do not count up from 0.",
            BatchProblem.ControlBatch => "Clients may not write control batches.",
            BatchProblem.BadProducerFields => "The batch's producer id, epoch and sequence number contradict each other.",
            BatchProblem.MissingKey => "A record of a compacted topic needs a key.",
            BatchProblem.BadTimestamp => "The batch contains an invalid timestamp.",
            BatchProblem.UnsupportedCodec => "The batch's compression codec is not known.",
            BatchProblem.BadCompression => "The batch's records cannot be decompressed.",
            BatchProblem.DecompressedTooLarge => "The batch's records are too large when decompressed.",
            BatchProblem.FilteredRecord => "The topic does not accept a record of the batch.",
            BatchProblem.UnreadableByJava => "Kafka's Java consumers could not decompress the batch.",
            _ => "A record of the batch is malformed.",
        };
}
