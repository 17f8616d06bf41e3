using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Cluster.Tests.Faults;

/// <summary>
/// A fake wall clock for the processes at one location. It can be stepped while they run, as an administrator or NTP does. Monotonic clocks
/// are unaffected. The same library can slow down their file writes.
/// </summary>
internal sealed class WallClock
{
    private readonly string _library;
    private readonly string _difference;

    private WallClock(string library, string difference)
    {
        (_library, _difference) = (library, difference);
        Set(TimeSpan.Zero);
        DelayWrites(TimeSpan.Zero);
    }

    /// <summary>Builds the preload library that overrides the clock, and returns its path.</summary>
    public static async Task<string> BuildAsync(string directory)
    {
        string library = Path.Combine(directory, "wall_clock.so");
        await SystemTool.RunAsync("cc", "-O2", "-shared", "-fPIC", "-o", library, Path.Combine(AppContext.BaseDirectory, "wall_clock.c"));
        return library;
    }

    /// <param name="library">The library built by <see cref="BuildAsync"/>.</param>
    /// <param name="name">The name of the clock's file in the library's directory.</param>
    public static WallClock Create(string library, string name) =>
        new(library, Path.Combine(Path.GetDirectoryName(library)!, $"{name}.clock"));

    /// <summary>Returns the location configured to use this clock.</summary>
    public SiloPlace At(SiloPlace place) =>
        place with
        {
            Command = [.. place.Command, "env", $"LD_PRELOAD={_library}", $"WALL_CLOCK={_difference}"],
        };

    /// <summary>Sets the offset from the system clock.</summary>
    public void Set(TimeSpan difference) => Write(0, difference);

    /// <summary>Sets the time that is added to each file write, including those in progress.</summary>
    public void DelayWrites(TimeSpan delay) => Write(sizeof(long), delay);

    private void Write(int position, TimeSpan value)
    {
        // Overwrite in place, because the processes have mapped the file.
        using FileStream file = File.OpenWrite(_difference);
        file.Position = position;
        file.Write(BitConverter.GetBytes((long)value.TotalNanoseconds));
    }
}
