using StreamCoord.Cli.ZooKeeper.Files;
using StreamCoord.Protocol.ZooKeeper;
using StreamCoord.TestSupport;
using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Cli.Tests;

/// <summary>Reads files that a real ZooKeeper 3.8 does not write on request: old formats, chosen races and damage.</summary>
public sealed class DataDirectoryTests : IDisposable
{
    private const long Session = 77;

    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task ASnapshotWithEachZNodeFromAnotherMoment_GivesTheTreeOfTheWholeLog()
    {
        // Until its first snapshot, ZooKeeper 3.4 has only a log.
        byte[][] log =
        [
            Create(1, "/a", 1),
            Create(2, "/a/b", 1),
            Of(3, OpCode.SetData, "/a", "old", 1),
            Create(4, "/a/e", 2, isEphemeral: true),
            Of(5, OpCode.Delete, "/a/b"),
            Of(6, OpCode.CloseSession, 1, "/a/e"),
            Of(7, OpCode.Delete, "/a"),
            Create(8, "/a", 2),
            Create(9, "/a/e", 1),
            Of(10, OpCode.SetAcl, "/a/e", AclEntry.ReadOnly, 1),
            Create(11, "/a/b", 2),
            Of(12, OpCode.SetData, "/a/b", null, 1),
        ];
        List<StoredState> moments = [];
        for (int count = 1; count <= log.Length; count++)
        {
            Log(1, log[..count]);
            moments.Add(await ReadAsync());
        }
        int seed = TestSeed.Next();
        TestContext.Current.TestOutputHelper!.WriteLine($"Seed {seed}");
        var random = new Random(seed);

        for (int round = 0; round < 200; round++)
        {
            // Before the ACL change, which the snapshot's table lacks.
            int start = random.Next(9);
            string file = Snapshot(
                start + 1,
                [
                    .. moments[^1]
                        .ZNodes.Keys.Select(path => moments[random.Next(start, log.Length)].ZNodes.GetValueOrDefault(path))
                        .OfType<WholeZNode>(),
                ]
            );
            StoredState state = await ReadAsync();
            Assert.Equal(file, state.Snapshot);
            Assert.Equal(Describe(moments[^1]), Describe(state));
            File.Delete(file);
        }
        Assert.True(moments[^1].ZNodes["/a"] is { Czxid.Value: 8, Pzxid.Value: 11, Version: 0, ChildrenCreated: 2 });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task AClosedSession_LosesItsEphemerals_AlthoughTheLogDoesNotListThem(bool hasDigest)
    {
        Log(
            1,
            Create(1, "/e", 1, isEphemeral: true),
            Create(2, "/kept", 2, isEphemeral: true),
            Of(3, OpCode.Delete, "/kept"),
            Create(4, "/kept", 3),
            Of(5, OpCode.CloseSession, hasDigest ? [2, 12345L] : [])
        );

        StoredState state = await ReadAsync();

        Assert.Equal((false, true, 5), (state.ZNodes.ContainsKey("/e"), state.ZNodes.ContainsKey("/kept"), state.ZNodes["/"].Pzxid.Value));
    }

    [Theory]
    [InlineData(0x8000_0000_0000_0000, false, false)]
    [InlineData(0xff00_0000_0000_1000, false, true)]
    [InlineData(0x8000_0000_0000_1000, false, true)]
    [InlineData(0xff12_3456_0000_0001, true, false)]
    [InlineData(0x8012_3456_0000_0001, true, false)]
    public async Task AnOwner_IsToldFromASessionOfAServerWithAHighId(ulong owner, bool isSession, bool hasTtl)
    {
        ZooKeeperFiles.WriteDirectory(_directory.Path, 2, [new WholeZNode { Path = "/a", Owner = unchecked((long)owner) }]);

        long read = (await ReadAsync()).ZNodes["/a"].Owner;

        Assert.Equal((isSession, hasTtl), (StoredOwner.IsSession(read), StoredOwner.HasTtl(read)));
    }

    [Fact]
    public async Task AfterACrash_TheUnfinishedSnapshotAndWriteAreLeftOut()
    {
        const long Next = (5L << 32) + 1;
        Snapshot(0);
        Log(1, Create(1, "/a", 1));
        Change(Snapshot(1), bytes => bytes[..^20]);
        Change(Log(Next, Create(Next, "/b", 2), Create(Next + 1, "/c", 3)), bytes => [.. bytes[..(EndOf(bytes) - 9)], .. new byte[99]]);

        StoredState state = await ReadAsync();

        Assert.Equal((Next, 2, 2), (state.Zxid.Value, state.Replayed, state.Warnings.Count));
    }

    [Theory]
    [InlineData("snapshot.1 log.2 log.3 log.4", "Give the dataDir")]
    [InlineData("log.2 log.3 log.4", "--log-dir")]
    [InlineData("snapshot.1", "no intact snapshot")]
    [InlineData("log.2", "between 0x1 and 0x3")]
    [InlineData("log.3", "between 0x2 and 0x4")]
    [InlineData("log.4", "end at 0x3, but the snapshots reach 0x4")]
    public async Task AMissingFile_IsNoticed(string files, string message)
    {
        Snapshot(1, new WholeZNode { Path = "/", Pzxid = new Zxid(4) });
        Array.ForEach([2, 3, 4], zxid => Log(zxid, Create(zxid, $"/n{zxid}", zxid)));
        Array.ForEach(files.Split(' '), name => File.Delete(_directory.Combine(name)));

        CliException refusal = await Assert.ThrowsAsync<CliException>(ReadAsync);

        Assert.Equal(ExitCodes.Damaged, refusal.ExitCode);
        Assert.Contains(message, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task AnyDamagedByte_IsNamedOrHarmless()
    {
        string[] files = [Snapshot(5, new WholeZNode { Path = "/a", Data = [1] }), Log(6, Create(6, "/b", 2), Create(7, "/c", 3))];
        string[] intact = Describe(await ReadAsync());

        foreach (string file in files)
        {
            byte[] bytes = await File.ReadAllBytesAsync(file, TestContext.Current.CancellationToken);
            for (int at = 0; at < EndOf(bytes); at++)
            {
                Change(file, _ => [.. bytes[..at], (byte)(bytes[at] ^ 4), .. bytes[(at + 1)..]]);
                try
                {
                    Assert.Equal(intact, Describe(await ReadAsync()));
                }
                catch (CliException refusal)
                {
                    Assert.Contains(file, refusal.Message, StringComparison.Ordinal);
                }
            }
            Change(file, _ => bytes);
        }
    }

    private static int EndOf(byte[] bytes) => bytes.AsSpan().TrimEnd((byte)0).Length;

    private static void Change(string file, Func<byte[], byte[]> change) => File.WriteAllBytes(file, change(File.ReadAllBytes(file)));

    private static string[] Describe(StoredState state) =>
        [
            .. state
                .ZNodes.Values.Select(znode => $"{znode with { Acl = [] }} {Convert.ToHexString(znode.Data ?? [])} {znode.Acl[0]}")
                .Order(),
        ];

    private static byte[] Of(long zxid, OpCode type, params object?[] body) => ZooKeeperFiles.Transaction(Session, zxid, (int)type, body);

    private static byte[] Create(long zxid, string path, int number, bool isEphemeral = false) =>
        Of(zxid, OpCode.Create, path, $"{zxid}", AclEntry.Open, isEphemeral, number);

    private string Log(long zxid, params byte[][] transactions) => ZooKeeperFiles.WriteLog(_directory.Path, zxid, transactions);

    private string Snapshot(long zxid, params WholeZNode[] znodes) => ZooKeeperFiles.WriteSnapshot(_directory.Path, zxid, znodes);

    private Task<StoredState> ReadAsync() => DataDirectory.ReadAsync(_directory.Path, null, TestContext.Current.CancellationToken);
}
