using System.Text;
using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.Cli.Tests.Tiering;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests.Restores;

/// <summary>A test with a name and an archive of its own, on the server of its class.</summary>
public abstract class RestoreTest(TieredSite shared) : IClassFixture<TieredSite>, IDisposable
{
    private protected static CancellationToken Stop => TestContext.Current.CancellationToken;

    private protected Site Site => shared.Site;

    private protected TemporaryDirectory Files { get; } = new();

    private protected string Name { get; } = $"n{Guid.NewGuid():n}";

    private protected string Copy => $"{Name}-restored";

    private protected string Archive => Files.Combine("streamcoord-ours-000001-20200101T000000Z.tar");

    public void Dispose()
    {
        Files.Dispose();
        GC.SuppressFinalize(this);
    }

    private protected Task BackUpAsync() => Site.RunAsync($"cluster backup {Archive}");

    /// <summary>Flips a bit after a text in the archive. A second call repairs it.</summary>
    private protected void FlipBitAfter(string text)
    {
        byte[] archive = File.ReadAllBytes(Archive);
        archive[archive.AsSpan().IndexOf(Encoding.UTF8.GetBytes(text)) + text.Length] ^= 1;
        File.WriteAllBytes(Archive, archive);
    }
}
