namespace StreamCoord.TestSupport.Processes;

/// <summary>Where a silo's process runs.</summary>
/// <param name="Address">The listen address.</param>
/// <param name="Command">
/// A command prefix, for example to enter a network namespace. It must exec the silo, so that the process id stays the same.
/// </param>
public sealed record SiloPlace(string Address, IReadOnlyList<string> Command)
{
    /// <summary>An ordinary process on the loopback address.</summary>
    public static SiloPlace Loopback { get; } = new("127.0.0.1", []);

    /// <summary>Whether the silo chooses its listeners itself. Only for a silo with its own network namespace.</summary>
    public bool UsesDefaultListeners { get; init; }
}
