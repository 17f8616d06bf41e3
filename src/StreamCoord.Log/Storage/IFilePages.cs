namespace StreamCoord.Log.Storage;

/// <summary>Controls when the pages of an open file move between the page cache and the device. Thread-safe.</summary>
public interface IFilePages
{
    /// <summary>The size of a range's pages that are not in the page cache. Neither blocks nor starts a read.</summary>
    long CountUncachedBytes(long position, int sizeBytes);

    /// <summary>Sets whether a read may start to load more than it needs. Does not block.</summary>
    void AllowReadAhead(bool isAllowed);

    /// <summary>
    /// Gives a range's changed pages to the device, and waits for it. That makes nothing durable, but shortens the next
    /// <see cref="ILogFile.Flush"/>. A failure counts as a failed flush, because the kernel reports it only once.
    /// </summary>
    void WriteOut(long position, int sizeBytes);
}
