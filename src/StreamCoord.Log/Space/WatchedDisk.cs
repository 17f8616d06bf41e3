using System.Net.Sockets;
using StreamCoord.Log.Storage;
using StreamCoord.Partitions;

namespace StreamCoord.Log.Space;

/// <summary>
/// A disk that reports its writes to <see cref="DiskSpace"/>, <see cref="DiskStalls"/> and <see cref="DiskFailures"/>. A write that finds
/// the disk full is repeated with space from the reserve, so that clients do not notice when another program fills the disk. Flushes are
/// never repeated.
/// </summary>
internal sealed class WatchedDisk(ILogDisk disk, DiskSpace space, DiskStalls stalls, DiskFailures failures) : ILogDisk
{
    public bool IsNearFileLimit => disk.IsNearFileLimit;

    public bool ReplacesOpenFiles => disk.ReplacesOpenFiles;

    public ILogFile Open(string path)
    {
        using DiskStalls.Write running = stalls.Begin();
        while (true)
        {
            try
            {
                return new WatchedFile(disk.Open(path), space, stalls, failures);
            }
            catch (IOException failure) when (IsRepeatable(failure, space)) { }
            catch (IOException failure) when (DiskErrors.IsReadOnly(failure))
            {
                failures.Note(failure);
                throw;
            }
        }
    }

    public ILogFile OpenRead(string path) => disk.OpenRead(path);

    public bool Exists(string path) => disk.Exists(path);

    public void Rename(string path, string newPath)
    {
        using DiskStalls.Write running = stalls.Begin();
        disk.Rename(path, newPath);
    }

    public void Delete(string path)
    {
        using DiskStalls.Write running = stalls.Begin();
        disk.Delete(path);
    }

    public void CreateDirectory(string path)
    {
        using DiskStalls.Write running = stalls.Begin();
        while (true)
        {
            try
            {
                disk.CreateDirectory(path);
                return;
            }
            catch (IOException failure) when (IsRepeatable(failure, space)) { }
        }
    }

    // Not watched, because a large partition takes long on a healthy disk too.
    public void DeleteDirectory(string path) => disk.DeleteDirectory(path);

    public bool TryDeleteEmptyDirectory(string path) => disk.TryDeleteEmptyDirectory(path);

    public void FlushDirectory(string path)
    {
        using DiskStalls.Write running = stalls.Begin();
        disk.FlushDirectory(path);
    }

    public IReadOnlyList<DiskEntry> List(string path) => disk.List(path);

    public VolumeSize MeasureVolume(string path) => disk.MeasureVolume(path);

    private static bool IsRepeatable(IOException failure, DiskSpace space) => DiskErrors.IsFull(failure) && space.TryMakeRoom();

    private sealed class WatchedFile(ILogFile file, DiskSpace space, DiskStalls stalls, DiskFailures failures) : ILogFile, IFilePages
    {
        public IFilePages? Pages => file.Pages is null ? null : this;

        public long LengthBytes => file.LengthBytes;

        public long? ModifiedMs => file.ModifiedMs;

        public int Read(Span<byte> buffer, long position) => file.Read(buffer, position);

        public bool TryReadCached(Span<byte> buffer, long position) => file.TryReadCached(buffer, position);

        public void Evict(long endPosition) => file.Evict(endPosition);

        public bool CanSend(long position, int sizeBytes) => file.CanSend(position, sizeBytes);

        public int SendTo(SafeSocketHandle socket, long position, int sizeBytes) => file.SendTo(socket, position, sizeBytes);

        public void Write(ReadOnlySpan<byte> bytes, long position) => Write(bytes, position, isCached: true);

        public void WriteUncached(ReadOnlySpan<byte> pages, long position) => Write(pages, position, isCached: false);

        private void Write(ReadOnlySpan<byte> bytes, long position, bool isCached)
        {
            using DiskStalls.Write running = stalls.Begin();
            while (true)
            {
                try
                {
                    if (isCached)
                    {
                        file.Write(bytes, position);
                    }
                    else
                    {
                        file.WriteUncached(bytes, position);
                    }
                    break;
                }
                catch (IOException failure) when (IsRepeatable(failure, space)) { }
                catch (IOException failure)
                {
                    failures.Note(failure);
                    throw;
                }
            }
            space.Written(bytes.Length);
        }

        public void Write(IReadOnlyList<ReadOnlyMemory<byte>> buffers, long position)
        {
            using DiskStalls.Write running = stalls.Begin();
            while (true)
            {
                try
                {
                    file.Write(buffers, position);
                    break;
                }
                catch (IOException failure) when (IsRepeatable(failure, space)) { }
                catch (IOException failure)
                {
                    failures.Note(failure);
                    throw;
                }
            }
            long sizeBytes = 0;
            for (int i = 0; i < buffers.Count; i++)
            {
                sizeBytes += buffers[i].Length;
            }
            space.Written(sizeBytes);
        }

        public void SetLength(long lengthBytes)
        {
            using DiskStalls.Write running = stalls.Begin();
            file.SetLength(lengthBytes);
        }

        public long CountUncachedBytes(long position, int sizeBytes) => file.Pages!.CountUncachedBytes(position, sizeBytes);

        public void AllowReadAhead(bool isAllowed) => file.Pages!.AllowReadAhead(isAllowed);

        public void WriteOut(long position, int sizeBytes)
        {
            using DiskStalls.Write running = stalls.Begin();
            try
            {
                file.Pages!.WriteOut(position, sizeBytes);
            }
            catch (IOException failure)
            {
                failures.Note(failure);
                throw;
            }
        }

        public void Flush()
        {
            using DiskStalls.Write running = stalls.Begin();
            try
            {
                file.Flush();
            }
            catch (IOException failure)
            {
                failures.Note(failure);
                throw;
            }
            failures.NoteFlushed();
        }

        public void Dispose() => file.Dispose();
    }
}
