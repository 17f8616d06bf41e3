namespace StreamCoord.Simulator.Schedules;

/// <summary>The ways in which one machine can fail until it is repaired.</summary>
internal static class LastingHarm
{
    public static void Cause(Cluster cluster, Machine machine)
    {
        (string Name, Action Cause) fault = cluster.World.Pick<(string, Action)>(
            ("loses power", machine.CutPower),
            ("is paused", () => machine.Process!.Pause()),
            ("is isolated", () => cluster.Network.Isolate(machine.Number, cluster.AllMachines)),
            ("has a disk that hangs", machine.Drive.Hang),
            ("has a full disk", () => machine.Drive.Fill(freeBytes: 0)),
            ("has a read-only disk", () => machine.Drive.IsReadOnly = true)
        );
        cluster.World.Note($"ending: {machine} {fault.Name} for good");
        machine.IsAway = true;
        fault.Cause();
    }
}
