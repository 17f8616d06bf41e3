namespace StreamCoord.Shares;

/// <summary>What a worker says of a record that it holds. The numbers up to 4 are Kafka's.</summary>
public enum AcknowledgeType
{
    /// <summary>There is no record at the offset.</summary>
    Gap = 0,

    /// <summary>The work is done.</summary>
    Accept = 1,

    /// <summary>The work failed, and should be tried again.</summary>
    Release = 2,

    /// <summary>The work cannot be done.</summary>
    Reject = 3,

    /// <summary>The work needs a new lock period.</summary>
    Renew = 4,

    /// <summary>The work was not begun, so this delivery does not count.</summary>
    Return = 5,
}

/// <summary>
/// An answer for the offsets from First to Last. A release can have a delay instead of the group's backoff. The reason goes into the dead
/// letter, if this answer causes one.
/// </summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.Acknowledgement")]
public sealed record Acknowledgement(
    [property: Id(0)] long First,
    [property: Id(1)] long Last,
    [property: Id(2)] AcknowledgeType Type,
    [property: Id(3)] long? DelayMs = null,
    [property: Id(4)] string? Reason = null
)
{
    /// <summary>The longest delay: a year.</summary>
    public const long DelayMsMax = 366 * TimeSpan.MillisecondsPerDay;
}
