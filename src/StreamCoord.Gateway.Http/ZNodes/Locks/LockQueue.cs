namespace StreamCoord.Gateway.Http.ZNodes;

/// <summary>A session's place among the children of a lock. Their names are those of kazoo and the C# client. Pure.</summary>
/// <param name="Own">The session's znodes in order. There are several only if its requests overlapped.</param>
/// <param name="Before">The znode that its first one waits for, or null.</param>
internal sealed record LockQueue(string[] Own, string? Before)
{
    private const string Writer = "__lock__";
    private const string Reader = "__rlock__";
    private const int CounterDigits = 10;

    /// <summary>The name holds the session's id, so that a repeated request finds the znode of the first.</summary>
    public static string PrefixOf(SessionId session) => $"{session.Value:x32}{Writer}";

    public static LockQueue Of(IEnumerable<string> children, SessionId session)
    {
        string prefix = PrefixOf(session);
        string[] line = [.. children.Where(IsContender).OrderBy(name => name[^CounterDigits..], StringComparer.Ordinal)];
        return new LockQueue([.. line.Where(IsOwn)], line.TakeWhile(name => !IsOwn(name)).LastOrDefault());

        bool IsOwn(string name) => name.StartsWith(prefix, StringComparison.Ordinal);
    }

    private static bool IsContender(string name) =>
        name.Length > CounterDigits && name.AsSpan(..^CounterDigits) is var kind && (kind.EndsWith(Writer) || kind.EndsWith(Reader));
}
