namespace StreamCoord.ZNodes;

/// <summary>
/// After a connection's silo has ended, late copies of its calls can open it again on another, which knows neither its watches nor its
/// writes. So the C# client names the zxid at which it opened or resumed its session there. Stateless.
/// </summary>
internal static class ConnectionZxid
{
    private const string Key = "streamcoord.connection";

    /// <summary>Names the zxid in the following calls of the current async method. Zero names none.</summary>
    public static void Name(long zxid) => RequestContext.Set(Key, zxid);

    /// <summary>In a grain: false if the caller has named another zxid.</summary>
    public static bool IsMeant(Zxid begun) => RequestContext.Get(Key) is not (long meant and not 0) || meant == begun.Value;
}
