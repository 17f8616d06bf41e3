namespace StreamCoord.Log.Keys;

/// <summary>What the key indexes of a silo share. Thread-safe.</summary>
internal sealed class KeyIndexes(LogOptions options)
{
    // Updated atomically.
    private long _memoryBytes;
    private int _fileNumber;

    private volatile bool _isStopping;

    /// <summary>The memory of all tables.</summary>
    public long MemoryBytes => Interlocked.Read(ref _memoryBytes);

    public bool IsOverBudget => MemoryBytes > options.KeyIndexMemoryBytes;

    /// <summary>True once the logs are being closed, so background work must not open them again.</summary>
    public bool IsStopping
    {
        get => _isStopping;
        set => _isStopping = value;
    }

    public void AddMemory(long sizeBytes) => Interlocked.Add(ref _memoryBytes, sizeBytes);

    /// <summary>A new name for a run that is being written. Recovery deletes such files.</summary>
    public string NextTemporaryName() => $"{Interlocked.Increment(ref _fileNumber):x}{KeyRunLayout.Suffix}.tmp";
}
