namespace StreamCoord.Groups.Shares;

/// <summary>
/// Makes the ids of a share partition's writers. A late call to open the partition gives its state back to an earlier leader, whose late
/// writes would then undo those of its successor. So the leader chooses only the first half of its id, and the coordinator adds a new
/// second half, which those writes lack. Pure.
/// </summary>
public static class ShareWriters
{
    private const int IdBytes = 16;
    private const int HalfBytes = IdBytes / 2;

    /// <summary>Returns a leader's half of an id.</summary>
    public static Guid Propose(Guid random) => Join(random, Guid.Empty);

    /// <summary>Returns the id under which a leader must write.</summary>
    /// <param name="proposed">The leader's half.</param>
    /// <param name="current">The partition's present writer.</param>
    /// <param name="random">A new id.</param>
    public static Guid Complete(Guid proposed, Guid current, Guid random) =>
        proposed == Propose(current) ? current : Join(proposed, random);

    private static Guid Join(Guid first, Guid second)
    {
        Span<byte> bytes = stackalloc byte[IdBytes];
        second.TryWriteBytes(bytes);
        first.ToByteArray().AsSpan(0, HalfBytes).CopyTo(bytes);
        return new Guid(bytes);
    }
}
