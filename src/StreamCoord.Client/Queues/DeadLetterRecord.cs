using StreamCoord.Records;

namespace StreamCoord.Client;

/// <summary>A job that a queue has given up on.</summary>
public sealed class DeadLetterRecord
{
    internal DeadLetterRecord(TopicPartition partition, DeadLetter letter) =>
        (Record, Reason, DeliveryCount) = (new(partition, letter.Record), letter.Reason, letter.Deliveries);

    /// <summary>The record in the dead letter topic. It has the job's key, value and headers, if the queue copies them.</summary>
    public ConsumedRecord Record { get; }

    /// <summary>Why its last delivery failed.</summary>
    public string Reason { get; }

    /// <summary>How often it was delivered.</summary>
    public int DeliveryCount { get; }
}

/// <summary>The result of putting back or purging dead letters.</summary>
/// <param name="Count">The number of letters that were put back or purged.</param>
/// <param name="Refused">The number of the other selected letters.</param>
/// <param name="Problems">The reasons for the first of those.</param>
public sealed record DeadLetterReport(long Count, long Refused, IReadOnlyList<string> Problems);
