using System.Text;
using StreamCoord.Quorum.Raft;
using StreamCoord.Quorum.State;
using StreamCoord.Quorum.Storage;
using StreamCoord.Records;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Disk;

namespace StreamCoord.Quorum.Tests;

public sealed class QuorumFileTests
{
    private const string FilePath = "/data/quorum.log";
    private const string Id = "00000000-0000-0000-0000-000000000001";

    [Fact]
    public void PowerLoss_AtAnyStep_KeepsEveryCompletedSave()
    {
        int seed = TestSeed.Next();
        var random = new Random(seed);
        for (int run = 0; run < 300; run++)
        {
            (SimulatedDisk disk, QuorumFile file) = Create();
            disk.ChangesLeft = run % 30;
            int completed = 0;
            while (
                Record.Exception(() => file.Write(completed % 4 == 3 ? Save.Empty with { Term = completed + 1 } : InTerm(completed + 1)))
                    is null
            )
            {
                completed++;
            }

            Assert.True(Read(disk.Crash(random)).Term - completed is 0 or 1, $"Seed {seed}");
        }
    }

    [Fact]
    public void CorruptByte_BeforeTheLastRecord_IsRefused()
    {
        (SimulatedDisk disk, QuorumFile file) = Create();
        file.Write(InTerm(1));
        int length = disk.Read(FilePath).Length;
        file.Write(InTerm(2));
        byte[] intact = disk.Read(FilePath);
        for (int i = 0; i < length - 1; i++)
        {
            disk.Overwrite(FilePath, [.. intact[..i], (byte)~intact[i], .. intact[(i + 1)..]]);

            Assert.Contains(FilePath, Assert.Throws<InvalidDataException>(() => Read(disk)).Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public void FormatVersion1_IsRead_AndANewerOneIsRefused()
    {
        Save save = Read(DiskOfVersion(1));

        Assert.Equal((2, Guid.Parse(Id), MemberRole.Voter), (save.Term, save.Vote, save.Snapshot!.Members[0].Role));
        Assert.Equal((new Row("x", 1), new Row("y", 2)), (save.Replay().Find("t", "a"), save.Replay().Find("t", "b")));
        Assert.Contains("version 2", Assert.Throws<InvalidDataException>(() => Read(DiskOfVersion(2))).Message, StringComparison.Ordinal);
    }

    private static SimulatedDisk DiskOfVersion(int version)
    {
        string[] records =
        [
            $$"""{"version":{{version}},"store":{"cluster_id":"c","id":"ID","generation":0},"member_id":"ID"}""",
            """
                {"term":1,"vote":null,"previous":1,"entries":[{"term":1}],"snapshot":{"term":0,
                "members":[{"node":1,"id":"ID","address":"127.0.0.1:1","role":"Voter"}],
                "state":{"index":1,"tables":{"t":{"a":{"value":"x","revision":1}}}}}}
                """,
            """
                {"term":2,"vote":"ID","snapshot":null,"previous":1,
                "entries":[{"term":2,"transaction":{"id":"ID","read_index":1,"writes":[{"table":"t","key":"b","value":"y"}]}}]}
                """,
        ];
        IEnumerable<string> lines = records
            .Select(json => json.ReplaceLineEndings("").Replace("ID", Id, StringComparison.Ordinal))
            .Select(json => $"{Crc32C.Compute(Encoding.UTF8.GetBytes(json)):x8} {json}\n\n");
        var disk = new SimulatedDisk();
        disk.Overwrite(FilePath, Encoding.UTF8.GetBytes(string.Concat(lines)));
        return disk;
    }

    private static Save InTerm(long term) => new(term, null, null, 0, [new Entry(term)]);

    private static Save Read(SimulatedDisk disk) => QuorumFile.Open(disk, "/data")!.Value.Content;

    private static (SimulatedDisk, QuorumFile) Create()
    {
        var disk = new SimulatedDisk();
        disk.CreateDirectory("/data");
        return (disk, QuorumFile.Create(disk, "/data", new StoreIdentity("c", Guid.NewGuid(), 0), Guid.NewGuid(), Save.Empty));
    }
}
