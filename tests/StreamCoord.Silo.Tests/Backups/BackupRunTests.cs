using System.Security.Cryptography;
using Microsoft.Extensions.Configuration;
using StreamCoord.Backups;
using StreamCoord.Grains.Backups;
using StreamCoord.Grains.Encryption;
using StreamCoord.Grains.Tiering;
using StreamCoord.Log.Storage;
using StreamCoord.Log.Tiering;
using StreamCoord.Silo.Backups;
using StreamCoord.Silo.Options;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Backups;

namespace StreamCoord.Silo.Tests.Backups;

/// <summary>Runs scheduled backups against real stores, with failures and clock jumps.</summary>
public sealed class BackupRunTests : IDisposable
{
    private static readonly TimeSpan Year = TimeSpan.FromDays(366);

    private readonly TemporaryDirectory _directory = new();
    private readonly SettableClock _clock = new(TimeProvider.System);
    private BackupSettings _settings;
    private BackupProgress _progress = new();
    private Ledger _ledger = new();
    private byte[]? _content;
    private FixedKeys? _keys;
    private string? _gap;

    public BackupRunTests() => _settings = Read(_directory.Path, []);

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task Retention_KeepsTheNewestAndOtherFiles_WhenTheClockJumps()
    {
        string[] others = ["notes.tar", "streamcoord-ours-2-000001-20200101T000000Z.tar"];
        Array.ForEach(others, name => File.WriteAllText(_directory.Combine(name), ""));
        List<string?> taken = [];
        foreach (int years in (int[])[0, 20, -10, -10])
        {
            _clock.Set(years * Year);
            taken.Add(await RunAsync());
            Assert.Null(await RunAsync());
        }
        Assert.Equal(taken[2..].Concat(others).Order(), Files());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task AFailoverAtAnyStep_GivesExactlyOneBackup(int saves)
    {
        await Assert.ThrowsAsync<IOException>(() => RunAsync(saves));
        await RunAsync();
        Assert.StartsWith("streamcoord-ours-000001-", Assert.Single(Files()), StringComparison.Ordinal);
        Assert.True(_progress is { LastSuccess: not null, Pending: null, Error: null });
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task TheGapOfABackup_IsKnownAfterAFailover_UntilAWholeBackupFollows(int saves)
    {
        _gap = "It lacks something.";
        await Assert.ThrowsAsync<IOException>(() => RunAsync(saves));
        await RunAsync();
        Assert.Equal(_gap, _progress.ArchiveGap);

        _gap = null;
        _clock.Set(Year);
        await Assert.ThrowsAsync<BackupFailedException>(() => RunAsync(fails: true));
        Assert.NotNull(_progress.ArchiveGap);

        await RunAsync();
        Assert.Null(_progress.ArchiveGap);
    }

    [Fact]
    public async Task AnArchiveThatARestoreHolds_Stays_UntilTheHoldEnds()
    {
        string first = (await RunAsync())!;
        string prefix = (await RestoreHolds.FindPrefixAsync(_settings.Target, StoredBackup.TryParse(first, 0)!, Cancelled))!;
        string hold = ObjectHolds.NewKey(prefix, 1);
        await _settings.Target.PutAsync(hold, new byte[1], Cancelled);
        for (int year = 0; year < 3; year++)
        {
            _clock.Set(Year);
            await RunAsync();
        }
        Assert.Equal((3, first), (Files().Count(), Files().First()));

        await _settings.Target.DeleteAsync(hold, Cancelled);
        await RunAsync();

        Assert.DoesNotContain(first, Files());
    }

    [Fact]
    public async Task ABackupThatNeedsAnotherClustersFolder_IsFollowedAtOnce_WhenNothingIsLeftToCopy()
    {
        await RunAsync();
        _progress = _progress with { NeedsOldFolder = true };

        Assert.NotNull(await RunAsync());
        Assert.Null(await RunAsync());
    }

    [Fact]
    public async Task AnEmptyMountPoint_IsReported_UntilTheArchivesAreBack()
    {
        using var aside = new TemporaryDirectory();
        string? first = await RunAsync();
        Directory.Move(_directory.Path, aside.Combine("mount"));
        Directory.CreateDirectory(_directory.Path);
        _clock.Set(Year);

        Assert.NotNull(await RunAsync());
        Assert.Null(await RunAsync());
        Assert.Equal(first, _progress.Vanished?.Name);

        Directory.Delete(_directory.Path, recursive: true);
        Directory.Move(aside.Combine("mount"), _directory.Path);
        await RunAsync();
        Assert.Null(_progress.Vanished);
    }

    [Fact]
    public async Task AFailure_DeletesNoBackup_AndLeavesNoPartialFile()
    {
        string? first = await RunAsync();
        _clock.Set(Year);
        string? second = await RunAsync();
        _clock.Set(Year);
        await Assert.ThrowsAsync<BackupFailedException>(() => RunAsync(fails: true));
        Assert.Equal([first, second], Files());
        Assert.Equal("Unreadable.", _progress.Error);

        await File.WriteAllTextAsync(_directory.Combine($".{_progress.Pending}.partial"), "left by a crash", Cancelled);
        Assert.Equal([second, await RunAsync()], Files());
    }

    [Theory]
    [InlineData("fails", "No space left on device")]
    [InlineData("loses", "was damaged when it was read back")]
    [InlineData("truncates", "It ends after")]
    [InlineData("is read-only", "ReadWritePaths")]
    public async Task ADiskThatDoesNotStoreTheArchive_FailsTheBackup_AndKeepsTheOldOnes(string fault, string expected)
    {
        string? first = await RunAsync();
        _clock.Set(Year);
        string? second = await RunAsync();
        _clock.Set(Year);
        UseDisk(file =>
        {
            file.Position = 100_000;
            file.Write(new byte[4096]);
            file.SetLength(fault == "truncates" ? 100_000 : file.Length);
            if (fault is "fails" or "is read-only")
            {
                throw fault == "fails" ? DiskErrors.Full() : new IOException("Read-only file system", 30);
            }
        });
        for (int attempt = 0; attempt < 3; attempt++)
        {
            await Assert.ThrowsAnyAsync<Exception>(() => RunAsync());
            Assert.Contains(expected, _progress.Error, StringComparison.Ordinal);
            Assert.Equal([first, second], Files());
        }

        UseDisk(PrivateFile.Flush);
        Assert.Equal([second, await RunAsync()], Files());
    }

    [Fact]
    public async Task AnArchiveThatAFormerControllerLeftDamaged_IsReplaced()
    {
        UseDisk(file => file.SetLength(1_000));
        await Assert.ThrowsAsync<IOException>(() => RunAsync(saves: 3));
        Assert.Equal([_progress.Pending], Files());

        UseDisk(PrivateFile.Flush);
        await Assert.ThrowsAsync<BackupFailedException>(() => RunAsync());
        Assert.Empty(Files());
        Assert.Equal([await RunAsync()], Files());
    }

    [Fact]
    public async Task ArchivesThatCannotBeReadBack_AreTakenOnSchedule_AndNoneIsDeleted()
    {
        _content = await SampleArchive.BuildAsync(1, version: BackupManifest.NewestVersion + 1);
        for (int year = 1; year <= 3; year++)
        {
            _clock.Set(Year);
            await Assert.ThrowsAsync<BackupFailedException>(() => RunAsync());
            await Assert.ThrowsAsync<BackupFailedException>(() => RunAsync());
            Assert.Contains("no older backup was deleted", _progress.Error, StringComparison.Ordinal);
            Assert.Equal(year, Files().Count());
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task WithAWrongKey_NoArchiveIsDeleted_UntilTheRightOneReturnsOrIsAbandoned(bool isAbandoned)
    {
        (var right, var wrong) = (EncryptionKey.Generate(), EncryptionKey.Generate());
        _keys = new(new([right], []));
        await RunAsync();
        _keys = new(new([wrong], []));
        _clock.Set(Year);
        await RunAsync();
        for (int count = 3; count <= 4; count++)
        {
            _clock.Set(Year);
            await Assert.ThrowsAsync<BackupFailedException>(() => RunAsync());
            Assert.Contains($"needs the key {right.Id}", _progress.Error, StringComparison.Ordinal);
            Assert.Equal(count, Files().Count());
        }

        _keys = new(isAbandoned ? new([wrong], [right.Id]) : new([right, wrong], []));
        await RunAsync();

        Assert.Equal(2, Files().Count());
    }

    [Fact]
    public async Task AnUnverifiedArchiveWhoseKeyIsMissing_IsKept()
    {
        _keys = new(new([EncryptionKey.Generate()], []));
        await Assert.ThrowsAsync<IOException>(() => RunAsync(saves: 3));
        _keys = new(KeyRing.Empty);

        await Assert.ThrowsAsync<BackupFailedException>(() => RunAsync());

        Assert.Contains("no key is given", _progress.Error, StringComparison.Ordinal);
        Assert.Single(Files());
    }

    [Fact]
    public async Task ACopyOfTheCluster_WritesAndDeletesNothing_AndARestoredOneWithItsIdBeginsItsOwnSeries()
    {
        await RunAsync();
        (BackupProgress, Ledger) copy = (_progress, _ledger with { });
        _clock.Set(Year);
        await RunAsync();
        string?[] originals = [.. Files()];

        (_progress, _ledger) = copy;
        await Assert.ThrowsAsync<StoreOwnedException>(() => RunAsync());
        Assert.Contains("storage take-over", _progress.Error, StringComparison.Ordinal);
        Assert.Equal(originals, Files());

        _progress = new();
        await Assert.ThrowsAsync<StoreOwnedException>(() => RunAsync());
        for (int year = 0; year < 3; year++)
        {
            _clock.Set(Year);
            await RunAsync(isRestored: true);
        }
        Assert.Equal((4, 2), (Files().Count(), Files().Intersect(originals).Count()));
    }

    [Theory]
    [InlineData(0, 8)]
    [InlineData(19L << 30, 8)]
    [InlineData(100L << 30, 64)]
    [InlineData(4L << 40, 512)]
    public void AnUpload_HasOnePartSize_WithRoomToSpare(long expectedBytes, int mebibytes) =>
        Assert.Equal(mebibytes << 20, BucketStore.ChoosePartBytes(expectedBytes));

    [Fact]
    public async Task ABucketThatRefusesDeletions_StillGetsEachBackup_AndLosesTheOldOnesWhenItAllowsThat()
    {
        Assert.SkipUnless(S3Server.IsInstalled, S3Server.Missing);
        await using S3Server s3 = await S3Server.StartAsync();
        bool isImmutable = true;
        await using var link = new FaultyLink(s3.Settings["Backup:S3:Endpoint"])
        {
            // An upload can still be aborted.
            Refusal = request =>
                isImmutable && request.StartsWith("DELETE", StringComparison.Ordinal) && !request.Contains("uploadId=")
                    ? (403, "AccessDenied")
                    : null,
        };
        _settings = Read("s3://backups", new(s3.Settings) { ["Backup:S3:Endpoint"] = link.Url });
        await RunAsync();
        _clock.Set(Year);
        await Assert.ThrowsAsync<BackupFailedException>(() => RunAsync(fails: true));

        for (int i = 0; i < 3; i++)
        {
            Assert.NotNull(await RunAsync());
            _clock.Set(Year);
        }

        Assert.Equal((4, null), ((await _settings.Target.ListAsync(Cancelled)).Count, _progress.Error));
        Assert.StartsWith("streamcoord-ours-000001-", _progress.Undeleted, StringComparison.Ordinal);
        isImmutable = false;
        await RunAsync();
        Assert.Equal((2, null), ((await _settings.Target.ListAsync(Cancelled)).Count, _progress.Undeleted));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task ArchivesInAnArchiveClass_Expire_UnlessTheirKeyIsMissing(bool areKeysNoted)
    {
        Assert.SkipUnless(S3Server.IsInstalled, S3Server.Missing);
        await using S3Server s3 = await S3Server.StartAsync();
        string[] cold = [];
        await using var link = new FaultyLink(s3.Settings["Backup:S3:Endpoint"])
        {
            Refusal = request =>
                cold.Any(name => request.StartsWith($"GET /backups/{name}", StringComparison.Ordinal)) ? (403, "InvalidObjectState") : null,
        };
        _settings = Read("s3://backups", new(s3.Settings) { ["Backup:S3:Endpoint"] = link.Url });
        (var right, var wrong) = (EncryptionKey.Generate(), EncryptionKey.Generate());
        _keys = new(new([right], []));
        for (int i = 0; i < 3; i++)
        {
            await RunAsync();
            await WaitAYearAsync();
        }
        Assert.Equal(2, cold.Length);
        if (!areKeysNoted)
        {
            // As after an upgrade, while the newest archive can still be read.
            (_progress, cold) = (_progress with { KeyUses = null }, [cold.Min()!]);
        }

        _keys = new(new([wrong], []));
        await Assert.ThrowsAsync<BackupFailedException>(() => RunAsync());
        Assert.Contains($"needs the key {right.Id}", _progress.Error, StringComparison.Ordinal);
        await WaitAYearAsync();
        Assert.Equal(3, cold.Length);

        _keys = new(new([right, wrong], []));
        await RunAsync();
        Assert.Equal([4, 5], (await _settings.Target.ListAsync(Cancelled)).Select(backup => backup.Number));

        async Task WaitAYearAsync()
        {
            _clock.Set(Year);
            cold = [.. (await _settings.Target.ListAsync(Cancelled)).Select(backup => backup.Name)];
        }
    }

    [Fact]
    public async Task ABucket_GetsEqualParts_AndMayAnswer404ToADeletion()
    {
        Assert.SkipUnless(S3Server.IsInstalled, S3Server.Missing);
        await using S3Server s3 = await S3Server.StartAsync();
        await using var link = new FaultyLink(s3.Settings["Backup:S3:Endpoint"])
        {
            Refusal = request => request.StartsWith("DELETE", StringComparison.Ordinal) ? (404, "NoSuchKey") : null,
        };
        IBackupStore store = Read("s3://backups", new(s3.Settings) { ["Backup:S3:Endpoint"] = link.Url }).Target;

        await store.WriteAsync("large", new MemoryStream(new byte[(32 << 20) + 1]), expectedBytes: 30L << 30, Cancelled);
        await store.DeleteAsync("missing", Cancelled);

        Assert.Equal(
            [$"{16 << 20}", $"{16 << 20}", "1"],
            link.Requests.Where(request => request.Contains("partNumber="))
                .Select(request => request.Split("Content-Length: ")[1].Split('\r')[0])
        );
        Assert.True((await Assert.ThrowsAsync<TierException>(() => store.GetAsync("large", 32 << 20, new byte[2], Cancelled))).IsDamage);
        Assert.True((await Assert.ThrowsAsync<TierException>(() => store.GetAsync("large", 33 << 20, new byte[2], Cancelled))).IsDamage);
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ABucket_GetsAChecksumWithEachPart_AndItsDownloadsResume()
    {
        Assert.SkipUnless(S3Server.IsInstalled, S3Server.Missing);
        await using S3Server s3 = await S3Server.StartAsync();
        await using var upload = new FaultyLink(s3.Settings["Backup:S3:Endpoint"]);
        _settings = Read("s3://backups", new(s3.Settings) { ["Backup:S3:Endpoint"] = upload.Url });
        _content = await SampleArchive.BuildAsync(9 << 20);
        string name = (await RunAsync())!;
        string[] parts = [.. upload.Requests.Where(request => request.Contains("partNumber=", StringComparison.Ordinal))];
        Assert.Equal(2, parts.Length);
        Assert.All(parts, part => Assert.Contains("\nContent-MD5: ", part, StringComparison.Ordinal));

        await using var link = new FaultyLink(s3.Settings["Backup:S3:Endpoint"]);
        Dictionary<string, string> options = new(s3.Settings) { ["Backup:S3:Endpoint"] = link.Url, ["Backup:S3:StallTimeoutMs"] = "2000" };
        link.Faults.Enqueue((1 << 20, Stalls: true));
        Enumerable.Range(0, 7).ToList().ForEach(_ => link.Faults.Enqueue((1 << 20, Stalls: false)));
        Assert.Null(await new BackupReader(Read("s3://backups", options).Target, name).FindProblemAsync(Cancelled));
        Assert.Empty(link.Faults);
        Assert.All(link.Requests.Skip(1), request => Assert.Matches("\nRange: bytes=[1-9]", request));

        await using var dead = new FaultyLink(s3.Settings["Backup:S3:Endpoint"]);
        (options["Backup:S3:Endpoint"], options["Backup:S3:StallTimeoutMs"]) = (dead.Url, "500");
        dead.Faults.Enqueue((1 << 20, Stalls: true));
        Enumerable.Range(0, 20).ToList().ForEach(_ => dead.Faults.Enqueue((0, Stalls: true)));
        IOException failure = await Assert.ThrowsAsync<IOException>(() =>
            new BackupReader(Read("s3://backups", options).Target, name).FindProblemAsync(Cancelled)
        );
        Assert.Contains("No data arrived for 500 ms", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task ABucket_GetsWholeArchivesOnly()
    {
        Assert.SkipUnless(S3Server.IsInstalled, S3Server.Missing);
        await using S3Server s3 = await S3Server.StartAsync();
        _settings = Read("s3://backups/a b+ü/(c)=/", s3.Settings);
        _content = await SampleArchive.BuildAsync(9 << 20);
        await Assert.ThrowsAsync<BackupFailedException>(() => RunAsync(fails: true));
        Assert.Empty(await _settings.Target.ListAsync(Cancelled));
        Assert.Equal(0, s3.UnfinishedParts);

        foreach (int sizeBytes in (int[])[8 << 10, 8 << 20, (16 << 20) + 1])
        {
            _clock.Set(Year);
            _content = await SampleArchive.BuildAsync(sizeBytes - (7 << 10));
            Array.Resize(ref _content, sizeBytes);
            using var stored = new MemoryStream();
            await _settings.Target.ReadAsync((await RunAsync())!, stored, (_, _) => { }, Cancelled);
            Assert.Equal(SHA256.HashData(_content), SHA256.HashData(stored.ToArray()));
        }
        Assert.Equal([2, 3], (await _settings.Target.ListAsync(Cancelled)).Select(backup => backup.Number));

        _settings = Read("s3://backups", new(s3.Settings) { ["Backup:S3:SecretAccessKey"] = "hunter2" });
        await Assert.ThrowsAsync<IOException>(() => RunAsync());
        Assert.Contains("SignatureDoesNotMatch", _progress.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Schedule", "nightly", "cron expression")]
    [InlineData("Schedule", "0 0 30 2 *", "cron expression")]
    [InlineData("Schedule", "", "needs StreamCoord:Backup:Schedule")]
    [InlineData("Target", "", "needs StreamCoord:Backup:Target")]
    [InlineData("Target", "s3://key:hunter2@bucket", "valid bucket name")]
    [InlineData("Target", "gs://bucket", "s3://bucket/prefix")]
    [InlineData("S3:Endpoint", "http://key:hunter2@127.0.0.1", "without credentials")]
    [InlineData("S3:Region", "eu west", "eu-west-1")]
    public void AWrongOption_IsRefused_WithoutSecrets(string key, string value, string expected)
    {
        Dictionary<string, string> options = new()
        {
            ["Backup:S3:AccessKeyId"] = "key",
            ["Backup:S3:SecretAccessKey"] = "hunter2",
            [$"Backup:{key}"] = value,
        };
        string message = Assert.Throws<StartRefusedException>(() => Read("s3://bucket", options)).Message;
        Assert.Contains(expected, message, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", message, StringComparison.Ordinal);
    }

    private static BackupSettings Read(string target, Dictionary<string, string> options)
    {
        options.TryAdd("Backup:Target", target);
        options.TryAdd("Backup:Schedule", "@yearly");
        options.TryAdd("Backup:Keep", "2");
        var values = options.ToDictionary(option => $"StreamCoord:{option.Key}", string? (option) => option.Value);
        return SiloOptionsSet.Read(new ConfigurationBuilder().AddInMemoryCollection(values).Build()).Backup!;
    }

    private void UseDisk(Action<FileStream> flush) =>
        _settings = new BackupSettings
        {
            Schedule = _settings.Schedule,
            Keep = _settings.Keep,
            Target = new DirectoryStore(_directory.Path) { Flush = flush },
        };

    private IEnumerable<string?> Files() => Directory.GetFiles(_directory.Path).Select(Path.GetFileName).Order();

    private async Task<string?> RunAsync(int saves = int.MaxValue, bool fails = false, bool isRestored = false)
    {
        await using var source = new Source(_content ??= await SampleArchive.BuildAsync(200_000), fails) { Gap = _gap };
        var claim = new StoreClaim(_settings.Target, _ledger, _clock, "The target", "a test");
        return await new BackupRun(_settings, source, "ours", _progress, SaveAsync, _clock, claim, keys: _keys)
        {
            IsRestored = isRestored,
        }.RunAsync(Cancelled);

        Task SaveAsync(BackupProgress progress) =>
            saves-- > 0 ? Task.FromResult(_progress = progress) : Task.FromException(new IOException("No longer the controller."));
    }

    private sealed record Ledger : IClaimLedger
    {
        private Claims _claims = Claims.None;

        public Task<Claims> ReadAsync() => Task.FromResult(_claims);

        public Task<bool> TryWriteAsync(Claims claims) => Task.FromResult((_claims = claims) is not null);
    }

    private sealed class Source(byte[] content, bool fails) : IBackups, IBackup
    {
        public Zxid Zxid => Zxid.Zero;

        public string? Gap { get; init; }

        public Task<BackupReply> BeginAsync() => Task.FromResult(new BackupReply(ErrorCode.None, null, this));

        public async Task WriteAsync(Stream output, CancellationToken cancellationToken)
        {
            await output.WriteAsync(content, cancellationToken);
            if (fails)
            {
                throw new BackupFailedException("Unreadable.");
            }
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
