namespace StreamCoord.Partitions;

/// <summary>This silo's single log directory (Kafka's <c>log.dirs</c>). Thread-safe.</summary>
internal interface ILogDirectory
{
    /// <summary>Its full path.</summary>
    string Path { get; }

    /// <summary>Measures the volume that contains the directory.</summary>
    /// <exception cref="IOException">The volume is unavailable.</exception>
    Task<VolumeSize> MeasureAsync();
}

/// <summary>The size of a volume.</summary>
/// <param name="TotalBytes">The capacity.</param>
/// <param name="UsableBytes">The free space available to this process.</param>
public readonly record struct VolumeSize(long TotalBytes, long UsableBytes);
