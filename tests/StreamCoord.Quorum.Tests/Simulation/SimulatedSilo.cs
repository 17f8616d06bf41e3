using StreamCoord.Quorum.Raft;
using StreamCoord.Quorum.Storage;
using StreamCoord.TestSupport.Disk;

namespace StreamCoord.Quorum.Tests.Simulation;

/// <summary>A node of the simulation: its disk, and the member of its current process.</summary>
internal sealed class SimulatedSilo(int node, bool hasFile)
{
    private const string Data = "/data";

    /// <summary>Small, so that the padding often runs out.</summary>
    private const int RoomBytes = 2_048;

    private static readonly StoreIdentity Store = new("cluster", Guid.Empty, 0);

    private SimulatedDisk _disk = new();
    private QuorumFile? _file;

    public int Node => node;

    public Guid Id { get; private set; }

    /// <summary>Null while the silo is down.</summary>
    public MemberCore? Core { get; set; }

    /// <summary>Everything that was saved, and is not lost in a crash.</summary>
    public Save Saved { get; private set; } = Save.Empty;

    /// <summary>True once the member has found a conflict, after which its silo refuses to start.</summary>
    public bool HasDiverged { get; set; }

    /// <summary>Until then, no save completes.</summary>
    public long StalledUntilMs { get; set; }

    /// <summary>Gives the silo an empty disk with a new file.</summary>
    public void Format(Guid id, Save content)
    {
        (Id, Saved, _disk) = (id, content, new SimulatedDisk());
        _disk.CreateDirectory(Data);
        _file = hasFile ? QuorumFile.Create(_disk, Data, Store, id, content, RoomBytes) : null;
    }

    /// <summary>Writes a save and returns whether that succeeded. A write that fails may still reach the disk.</summary>
    public bool TryWrite(Save save, bool fails, Random random)
    {
        Assert.True(save.Term != Saved.Term || Saved.Vote is null || save.Vote == Saved.Vote, "A member overwrote its vote.");
        if (_file is null)
        {
            Saved = !fails || random.Next(2) == 0 ? Save.Combine([Saved, save]) : Saved;
            return !fails;
        }
        (_disk.ChangesLeft, _disk.CapacityBytes) =
            !fails ? (long.MaxValue, long.MaxValue)
            : random.Next(2) == 0 ? (random.Next(8), long.MaxValue)
            : (long.MaxValue, _disk.UsedBytes);
        Exception? failure = Record.Exception(() => _file.Write(save));
        Assert.True(failure is null or IOException, $"{failure}");
        Saved = failure is null ? Save.Combine([Saved, save]) : Saved;
        return failure is null;
    }

    /// <summary>Loses the power, and reads what the disk has kept.</summary>
    public void Reopen(Random random)
    {
        if (hasFile)
        {
            _disk = _disk.Crash(random);
            (_file, Saved) = QuorumFile.Open(_disk, Data, RoomBytes)!.Value;
        }
    }

    /// <summary>Copies the whole disk, and returns an action that puts the copy back.</summary>
    public Action TakeCopy(Random random)
    {
        (Guid id, Save saved, SimulatedDisk disk) = (Id, Saved, _disk.Crash(random));
        return () => (Id, Saved, _disk) = (id, saved, disk.Crash(random));
    }
}
