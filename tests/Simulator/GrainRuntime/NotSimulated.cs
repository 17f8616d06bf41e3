using System.Runtime.CompilerServices;

namespace StreamCoord.Simulator.GrainRuntime;

/// <summary>Fails the schedule when the production code starts to use a part of Orleans that the simulator lacks.</summary>
internal static class NotSimulated
{
    public static InvariantBrokenException Member([CallerMemberName] string name = "") => new($"The simulator does not provide {name}.");
}
