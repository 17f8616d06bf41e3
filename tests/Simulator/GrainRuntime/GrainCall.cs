using Orleans.Serialization.Invocation;

namespace StreamCoord.Simulator.GrainRuntime;

/// <summary>A call on its way to an activation.</summary>
/// <param name="Target">The grain.</param>
/// <param name="Request">The method and its arguments.</param>
/// <param name="Respond">Sends the result from a silo to the caller.</param>
/// <param name="ForwardCount">How many silos or ending activations have passed it on.</param>
internal sealed record GrainCall(GrainId Target, IInvokable Request, Action<SimulatedSilo, Response> Respond, int ForwardCount = 0)
{
    /// <summary>The caller's request context.</summary>
    public KeyValuePair<string, object>[] Context { get; } = [.. RequestContext.Entries];

    /// <summary>The id of Orleans' message if it comes from an app, and otherwise null.</summary>
    public long? AppCall { get; init; }
}
