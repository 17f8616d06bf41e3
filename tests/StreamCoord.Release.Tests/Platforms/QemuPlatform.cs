using StreamCoord.TestSupport;

namespace StreamCoord.Release.Tests.Platforms;

/// <summary>The Arm64 archive under qemu. It cannot show the effects of weak memory ordering.</summary>
/// <remarks>
/// Emulated code is over ten times slower, and Orleans warns of a grain's turn that takes a second. Two things would make single turns
/// several times slower still. A start fills qemu's default cache of translated code, which qemu then empties. And the thread pool takes
/// the slow work for starvation and adds threads, which then share the cores.
/// </remarks>
internal sealed class QemuPlatform(string archive, string qemu, string libraries, string openSsl, string processor = "cortex-a76")
    : Platform(archive)
{
    private const string CodeCacheMiB = "1024";
    private const string PoolThreads = "2";

    public static async Task<Platform> CreateAsync(Archives archives)
    {
        string qemu = Prerequisite.FromCondaForge("qemu", "qemu-execve-aarch64");
        string libraries = Prerequisite.Find("The C library for Arm64", "/usr/aarch64-linux-gnu");
        string openSsl = Path.Combine(Prerequisite.FromCondaForge("arm64", "c_rehash"), "../../lib");
        return new QemuPlatform(await archives.UnpackAsync("linux-arm64"), qemu, libraries, Path.GetFullPath(openSsl));
    }

    public Platform On(string other) => new QemuPlatform(Archive, qemu, libraries, openSsl, other);

    // The default heap reserves more address space than qemu can map.
    public override Shell ShellIn(string folder) =>
        new(
            folder,
            ("DOTNET_GCHeapHardLimit", "0x40000000"),
            ("DOTNET_EnableWriteXorExecute", "0"),
            ("DOTNET_ThreadPool_ForceMinWorkerThreads", PoolThreads),
            ("DOTNET_ThreadPool_ForceMaxWorkerThreads", PoolThreads)
        );

    public override string[] Command(string folder) =>
        [qemu, "-cpu", processor, "-tb-size", CodeCacheMiB, "-L", libraries, "-E", $"LD_LIBRARY_PATH={openSsl}", Program];
}
