namespace StreamCoord.Log.WriteAhead;

/// <summary>
/// One of the two files that a <see cref="WriteAheadLog"/> uses in turn. It is empty and waits, takes entries, or is retired until a
/// checkpoint has emptied it. The log's gate guards its properties.
/// </summary>
internal sealed class WalHalf(int index, WalFile file)
{
    private readonly Memory<byte>[] _buffers = [WalFile.AllocatePages(WalBlock.SizeBytesMax), WalFile.AllocatePages(WalBlock.SizeBytesMax)];

    /// <summary>0 or 1.</summary>
    public int Index => index;

    public WalFile File => file;

    /// <summary>The writer of the file's current generation; null before the first <see cref="Open"/>.</summary>
    public WalWriter? Writer { get; private set; }

    public bool IsRetired { get; set; } = true;

    /// <summary>True if it was retired because it is full.</summary>
    public bool IsFull { get; set; }

    /// <summary>Starts a writer for the empty file.</summary>
    public void Open(Action<IOException?> ended) => (Writer, IsRetired, IsFull) = (new WalWriter(file, _buffers, ended), false, false);
}
