namespace StreamCoord.Events;

/// <summary>The client that made a request.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.Origin")]
public sealed record Origin([property: Id(0)] string User, [property: Id(1)] string Address, [property: Id(2)] string Listener)
{
    /// <summary>The user of a client that has not authenticated.</summary>
    public const string Anonymous = "ANONYMOUS";

    /// <summary>The listener of the C# client.</summary>
    public const string Grains = "orleans";

    private const string Key = "StreamCoord.Origin";

    /// <summary>A grain call that no listener has identified.</summary>
    public static Origin Unknown { get; } = new(Anonymous, "unknown", Grains);

    /// <summary>The client of the current request. Flows with grain calls as text, which silos of every version can forward.</summary>
    public static Origin Current
    {
        get =>
            (RequestContext.Get(Key) as string)?.Split(' ', 3) is [var listener, var address, var user]
                ? new(user, address, listener)
                : Unknown;
        set => RequestContext.Set(Key, $"{value.Listener} {value.Address} {value.User}");
    }

    /// <summary>Names the client to people who ask who writes a topic.</summary>
    internal string Writer => $"{User} at {Address} ({Listener})";
}
