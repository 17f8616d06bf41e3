namespace StreamCoord.Shares;

/// <summary>The rules for the ids in share requests.</summary>
internal static class ShareIds
{
    private const int GroupLengthMax = 1_000;
    private const int MemberLengthMax = 36;
    private const string ReaderSuffix = ".redrive";

    /// <summary>The share group whose unfinished records are a queue's dead letters: those that were neither put back nor purged.</summary>
    public static string LetterReaderOf(string groupId) => groupId + ReaderSuffix;

    /// <summary>The reverse of <see cref="LetterReaderOf"/>; null for any other id.</summary>
    public static string? QueueOf(string readerId) =>
        readerId.EndsWith(ReaderSuffix, StringComparison.Ordinal) ? readerId[..^ReaderSuffix.Length] : null;

    /// <summary>Returns an error message, or null if the group id is valid.</summary>
    public static string? Check(string? groupId) =>
        string.IsNullOrWhiteSpace(groupId) || groupId.Length > GroupLengthMax
            ? $"The group id must have 1 to {GroupLengthMax} characters."
            : null;

    /// <summary>Returns an error message, or null if both ids are valid.</summary>
    public static string? Check(string? groupId, string? memberId) =>
        memberId is { Length: > 0 and <= MemberLengthMax } ? Check(groupId) : $"The member id must have 1 to {MemberLengthMax} characters.";
}
