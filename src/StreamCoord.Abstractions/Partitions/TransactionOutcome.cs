namespace StreamCoord.Partitions;

/// <summary>The state of a record's transaction when the record was read.</summary>
public enum TransactionOutcome : byte
{
    /// <summary>The transaction was committed, or the record is in none.</summary>
    Committed,

    /// <summary>The transaction was aborted.</summary>
    Aborted,

    /// <summary>The transaction, or an earlier one in the partition, was still open. It may turn out to be aborted.</summary>
    Pending,
}
