namespace StreamCoord.Grains;

/// <summary>Marks a grain that has an activation on each gateway, and passes an app's calls on to a leader (ADR 0082).</summary>
internal interface IForwardsCalls;

/// <summary>Marks the leader's grain that gets those calls, so that two copies of one call meet there.</summary>
internal interface IGetsForwardedCalls;
