using StreamCoord.Log.Storage;
using StreamCoord.Log.WriteAhead;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Disk;

namespace StreamCoord.Log.Tests.WriteAhead;

/// <summary>
/// Uses segments as logs do, with failing flushes and power failures at any step, also during recovery. Flushed bytes must survive, and
/// removed bytes must not return. A failed run prints its seed.
/// </summary>
public sealed class WalModelTests
{
    private const int Steps = 150;

    [Fact, RunsIn(TestTier.Soak)]
    public async Task RandomOperations_KeepFlushedBytes_AndRestoreNoOthers()
    {
        int first = TestSeed.Next();
        int replays = 0;
        for (int seed = first; seed < first + 200; seed++)
        {
            try
            {
                replays += await RunAsync(new Random(seed));
            }
            catch (Exception exception)
            {
                Assert.Fail($"seed {seed}: {exception}");
            }
        }
        Assert.InRange(replays, 50, int.MaxValue);
    }

    // Returns how often a log was replayed.
    private static async Task<int> RunAsync(Random random)
    {
        (var disk, int replays) = (new SimulatedDisk(), 0);
        Segment[] segments = [new("/data/a/0.log"), new("/data/a/1.log"), new("/data/ab/0.log")];
        for (int life = 0; life < 4; life++)
        {
            using var process = new WalHarness(disk, sizeBytes: 8 * 4096, grownBytes: WalHarness.FirstBytes);
            disk.ChangesLeft = random.Next(4) == 0 ? random.Next(12) : random.Next(300);
            try
            {
                Array.ForEach(segments, segment => segment.Recover(process));
                await process.BusyAsync();
                for (int step = 0; step < Steps && disk.ChangesLeft > 0; step++)
                {
                    await StepAsync(process, segments, random);
                    await process.SettleAsync();
                }
            }
            catch (IOException) when (disk.ChangesLeft < 0)
            {
                // The power failed.
            }
            Assert.DoesNotContain(process.Events, id => id is LogEvents.WalDamaged or LogEvents.WalSkipped);
            replays += process.Events.Count(id => id == LogEvents.WalReplayed);
            disk = disk.Crash(random);
        }
        using var last = new WalHarness(disk);
        Array.ForEach(segments, segment => segment.Recover(last));
        return replays;
    }

    private static async Task StepAsync(WalHarness process, Segment[] segments, Random random)
    {
        Segment segment = random.GetItems(segments, 1)[0];
        switch (random.Next(40))
        {
            case 0:
                await process.EndPeriodAsync();
                await process.BusyAsync();
                break;
            case 1:
            case 2:
                process.Simulated.FlushFailures = random.Next(1, 3);
                break;
            case 3:
                segment.Truncate(process, random.Next(segment.DurableBytes + 1));
                break;
            case 4:
                segment.Remove(process, () => process.Disk.Delete(segment.Path));
                break;
            case 5:
                segment.Remove(process, () => process.Disk.Rename(segment.Path, segment.Path + ".deleted"));
                break;
            case 6:
                segments[2].Remove(process, () => process.Disk.DeleteDirectory("/data/ab"));
                break;
            case 7:
                segment.Remove(process, () =>
                {
                    process.Disk.Open(segment.Path + ".cleaned").Dispose();
                    process.Disk.Rename(segment.Path + ".cleaned", segment.Path);
                });
                break;
            case 8:
                segment.Flush(process);
                segment.Open(process);
                break;
            case 9:
                segment.Append(random, WriteAheadDisk.AppendBytesMax / random.Next(1, 20) + 1);
                break;
            case 10:
            case 11:
                process.Wal.TryFlushInBackground(Path.GetRelativePath(WalHarness.Root, segment.Path));
                break;
            case < 16:
                segment.Append(random, random.Next(1, 100));
                segment.ShareFlush();
                break;
            case < 22:
                segment.Append(random, random.Next(1, 100));
                break;
            default:
                segment.Append(random, random.Next(1, 100));
                segment.Flush(process);
                break;
        }
    }

    /// <summary>A file and what it must contain. Bytes are never 0, which is what a lost page reads as.</summary>
    private sealed class Segment(string path)
    {
        private byte[] _written = [];
        private ILogFile? _file;

        public string Path => path;

        public int DurableBytes { get; private set; }

        public void Open(WalHarness process)
        {
            _file?.Dispose();
            _file = process.OpenSegment(path);
        }

        public void Recover(WalHarness process)
        {
            byte[] found = process.Read(path);
            Assert.InRange(found.Length, DurableBytes, _written.Length);
            int sameBytes = found.AsSpan().CommonPrefixLength(_written);
            Assert.InRange(sameBytes, DurableBytes, found.Length);
            Assert.DoesNotContain(Enumerable.Range(sameBytes, found.Length - sameBytes), at => found[at] != 0 && found[at] != _written[at]);
            Truncate(process, sameBytes);
        }

        public void Append(Random random, int sizeBytes)
        {
            byte[] bytes = new byte[sizeBytes];
            bytes.AsSpan().Fill((byte)random.Next(1, 256));
            _written = [.. _written, .. bytes];
            _file!.Write(bytes, _written.Length - sizeBytes);
        }

        public void ShareFlush() => _file!.TryShareFlush();

        public void Flush(WalHarness process)
        {
            if (Try(process, _file!.Flush))
            {
                DurableBytes = _written.Length;
                return;
            }
            Truncate(process, DurableBytes);
        }

        public void Truncate(WalHarness process, int lengthBytes)
        {
            DurableBytes = Math.Min(DurableBytes, lengthBytes);
            Open(process);
            while (!Try(process, () => _file!.SetLength(lengthBytes)) || !Try(process, _file!.Flush))
            {
                lengthBytes = DurableBytes;
            }
            (_written, DurableBytes) = (_written[..lengthBytes], lengthBytes);
        }

        // The simulated disk removes a file atomically, so its bytes must stay until then.
        public void Remove(WalHarness process, Action remove)
        {
            if (Try(process, remove))
            {
                (_written, DurableBytes) = ([], 0);
                Open(process);
                return;
            }
            Truncate(process, DurableBytes);
        }

        private static bool Try(WalHarness process, Action action)
        {
            try
            {
                action();
                return true;
            }
            catch (IOException) when (process.Simulated.ChangesLeft >= 0)
            {
                return false;
            }
        }
    }
}
