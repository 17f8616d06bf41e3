namespace StreamCoord.Replication;

/// <summary>The result of a <see cref="Push"/>.</summary>
public enum PushOutcome
{
    /// <summary>The replica's log matches the leader's up to the end of the push.</summary>
    Accepted,

    /// <summary>The logs diverge before the start of the push. The leader must retry from an earlier offset.</summary>
    Diverged,

    /// <summary>The replica follows a newer epoch, or is about to become leader.</summary>
    Fenced,

    /// <summary>
    /// The replica's disk rejects writes, or the push would replace committed records. Nothing changed, and the leader cannot wait for
    /// this replica.
    /// </summary>
    Refused,
}
