namespace StreamCoord.Security;

/// <summary>The permission that an external app needs to call one grain method. Immutable.</summary>
/// <param name="Grain">The grain's interface.</param>
/// <param name="Method">The method's name.</param>
/// <param name="Check">Authorizes a call.</param>
/// <param name="Refuse">Builds the error reply for a denied call. If null, the call throws instead.</param>
public sealed record GrainRight(
    Type Grain,
    string Method,
    Func<OutsideCall, ErrorCode> Check,
    Func<ErrorCode, string, object>? Refuse = null
)
{
    /// <summary>Filters a reply to what the app may see; null if no filtering is needed.</summary>
    public Func<OutsideAccess, object, object>? Show { get; init; }

    /// <summary>Whether the first argument is the caller's identity. The silo overwrites it, because the app could forge it.</summary>
    public bool NamesCaller { get; init; }

    /// <summary>Returns the first argument with the caller's identity in it; null if the method needs none.</summary>
    public Func<OutsideCall, object>? Identify { get; init; }

    /// <summary>
    /// Replaces an allowed call with another call on the same grain if the original needs a further permission. If it is null or returns
    /// null, the original call runs.
    /// </summary>
    public Func<OutsideCall, object, Task<object>?>? Instead { get; init; }
}
