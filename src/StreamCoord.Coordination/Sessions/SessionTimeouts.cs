namespace StreamCoord.Coordination.Sessions;

/// <summary>Negotiates a session's timeout, and derives its other deadlines. Pure and thread-safe.</summary>
/// <remarks>
/// For every timeout, <see cref="ServedMs"/> + <see cref="ClientPatienceMs"/> &lt; <see cref="HeldMs"/>. So the client of a silo that is
/// cut off knows that it is disconnected before its session expires (ADR 0061).
/// </remarks>
public static class SessionTimeouts
{
    /// <summary>Clamps the requested timeout to the allowed range, in milliseconds.</summary>
    public static int Negotiate(int requestedMs, int minMs, int maxMs) => Math.Clamp(requestedMs, minMs, maxMs);

    /// <summary>How long a silo serves a session after it has sent the last report that the sequencer confirmed.</summary>
    public static long ServedMs(int timeoutMs) => timeoutMs * 2L / 3;

    /// <summary>How long a ZooKeeper client waits for a response before it reports that it is disconnected.</summary>
    public static long ClientPatienceMs(int timeoutMs) => timeoutMs * 2L / 3;

    /// <summary>How long the sequencer keeps a session after the last report of a silo that may still be serving it.</summary>
    public static long HeldMs(int timeoutMs) => ((timeoutMs * 3L) + 1) / 2;
}
