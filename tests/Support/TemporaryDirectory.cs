namespace StreamCoord.TestSupport;

/// <summary>An empty directory for one test. Disposing it deletes it recursively.</summary>
public sealed class TemporaryDirectory : IDisposable
{
    /// <summary>Creates the directory.</summary>
    public TemporaryDirectory() => Path = Directory.CreateTempSubdirectory("streamcoord-").FullName;

    /// <summary>The directory's full path.</summary>
    public string Path { get; }

    /// <summary>The path of a file or directory in it, which need not exist.</summary>
    public string Combine(string name) => System.IO.Path.Combine(Path, name);

    /// <inheritdoc/>
    public void Dispose()
    {
        if (Directory.Exists(Path))
        {
            Directory.Delete(Path, recursive: true);
        }
    }
}
