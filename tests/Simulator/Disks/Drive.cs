using StreamCoord.TestSupport.Disk;

namespace StreamCoord.Simulator.Disks;

/// <summary>A machine's disk, and what is wrong with it. It outlives the machine's processes.</summary>
internal sealed class Drive(World world)
{
    private const long CapacityBytes = 64 * 1024 * 1024;

    private readonly List<Action> _hanging = [];

    // The bytes written since the last flush, and when the budget has paid for all earlier flushes.
    private long _unpaidBytes;
    private double _paidAtMs;

    public SimulatedDisk Files { get; private set; } = new() { CapacityBytes = CapacityBytes };

    /// <summary>True while no change returns.</summary>
    public bool Hangs { get; private set; }

    /// <summary>True while every change fails.</summary>
    public bool IsReadOnly { get; set; }

    /// <summary>Called before each change.</summary>
    public Action? BeforeChange { get; set; }

    /// <summary>What a volume at its limit has left for this machine, per second; null if nothing waits for a budget.</summary>
    public (int Flushes, int Bytes)? Budget { get; set; }

    public void NoteWritten(long sizeBytes) => _unpaidBytes += sizeBytes;

    /// <summary>Charges a flush to the budget. Returns how long it waits, in one queue with those of other threads.</summary>
    public double ChargeFlushMs()
    {
        double costMs = Budget is var (flushes, bytes) ? 1_000 * Math.Max(1.0 / flushes, (double)_unpaidBytes / bytes) : 0;
        (_paidAtMs, _unpaidBytes) = (Math.Max(_paidAtMs, world.NowMs) + costMs, 0);
        return _paidAtMs - world.NowMs;
    }

    public void Hang() => Hangs = true;

    /// <summary>Runs an action when the disk no longer hangs, or <see cref="Release"/> is called.</summary>
    public void AfterHang(Action resume) => _hanging.Add(resume);

    /// <summary>Ends the calls that hang.</summary>
    public void Release()
    {
        _hanging.ForEach(resume => world.After(0, resume));
        _hanging.Clear();
    }

    public void Fill(int freeBytes) => Files.CapacityBytes = Files.UsedBytes + freeBytes;

    public void Repair()
    {
        (Hangs, IsReadOnly, BeforeChange, Files.CapacityBytes, Files.FlushFailures) = (false, false, null, CapacityBytes, 0);
        Budget = null;
        Release();
    }

    /// <summary>Returns what a power cut now would leave.</summary>
    public SimulatedDisk Copy() => Files.Crash(world.Random);

    public void Replace(SimulatedDisk files)
    {
        (files.CapacityBytes, Files) = (Files.CapacityBytes, files);
    }

    /// <summary>Changes one bit of a file with this suffix. Returns its place, or null if it has changed none.</summary>
    public string? Rot(string suffix)
    {
        string[] paths = [.. Files.Find(suffix).Where(path => Files.Read(path).Length > 0)];
        if (paths.Length == 0)
        {
            return null;
        }
        string path = world.Pick(paths);
        int position = world.Random.Next(Files.Read(path).Length);
        // A changed format version looks like a newer release's file, which a silo refuses to touch.
        if (position is >= 4 and < 8 && !path.EndsWith(".log", StringComparison.Ordinal))
        {
            return null;
        }
        Files.FlipBit(path, position, world.Random.Next(8));
        return $"{path} at byte {position}";
    }
}
