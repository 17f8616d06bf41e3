using System.Diagnostics;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Cluster.Tests.Running;

/// <summary>
/// A small file system mounted on a directory, which tests can fill. Requires root. Disposing it deletes its data. Leftovers of killed runs
/// are removed at the next mount.
/// </summary>
internal sealed class LimitedDisk : IAsyncDisposable
{
    private const int SizeMegabytes = 128;
    private const string NamePrefix = "streamcoord-disk-";
    private const string BallastName = "ballast";

    // The journal is written only when a program flushes.
    private const string DeviceOptions = "loop,commit=600,noinit_itable";

    private readonly string _directory;

    private LimitedDisk(string directory) => _directory = directory;

    /// <summary>Mounts a disk on the directory. Reports the problem and returns null if the process lacks permission.</summary>
    /// <param name="directory">The mount point.</param>
    /// <param name="isOnDevice">True for ext4 on a loop device, which can <see cref="HangWhileAsync"/>. Otherwise it is in memory.</param>
    /// <param name="usedBytes">The size of the data that will be copied to the disk. The disk is enlarged by twice this size.</param>
    public static async Task<LimitedDisk?> TryMountAsync(string directory, bool isOnDevice = false, long usedBytes = 0)
    {
        long megabytes = SizeMegabytes + (2 * usedBytes >> 20);
        await RemoveLeftoversAsync();
        Directory.CreateDirectory(directory);
        string? problem = isOnDevice
            ? await SystemTool.TryRunAsync("mkfs.ext4", "-q", $"{directory}.img", $"{4 * megabytes}m")
                ?? await SystemTool.TryRunAsync("mount", "-o", DeviceOptions, $"{directory}.img", directory)
            : await SystemTool.TryRunAsync(
                "mount",
                "-t",
                "tmpfs",
                "-o",
                $"size={megabytes}m",
                $"{NamePrefix}{Environment.ProcessId}",
                directory
            );
        if (problem is not null)
        {
            TestContext.Current.TestOutputHelper?.WriteLine($"NO SMALL DISK: this process may not mount one. {problem}");
            return null;
        }
        return new LimitedDisk(directory);
    }

    /// <summary>Blocks every write while an action runs.</summary>
    public async Task HangWhileAsync(Func<Task> action)
    {
        // The shell thaws the disk when its input closes, also if this process is killed.
        const string Script = """fsfreeze -f "$0" && echo frozen && read -r; fsfreeze -u "$0" """;
        using Process shell = Process.Start(
            new ProcessStartInfo("bash", ["-c", Script, _directory]) { RedirectStandardInput = true, RedirectStandardOutput = true }
        )!;
        try
        {
            Assert.Equal("frozen", await shell.StandardOutput.ReadLineAsync());
            await action();
        }
        finally
        {
            shell.StandardInput.Close();
            await shell.WaitForExitAsync();
        }
    }

    /// <summary>Makes every write to a disk on a device fail, as ext4 does after an error of the device.</summary>
    public Task BecomeReadOnlyAsync() => SystemTool.RunAsync("mount", "-o", "remount,abort", _directory);

    /// <summary>Makes the disk writable again, as a reboot does. No process may use it meanwhile.</summary>
    public async Task RemountAsync()
    {
        await SystemTool.RunAsync("umount", _directory);
        await SystemTool.RunAsync("mount", "-o", DeviceOptions, $"{_directory}.img", _directory);
    }

    /// <summary>Loses all that has not reached the device, and mounts it again. The processes that used it must have been killed.</summary>
    public async Task CutPowerAsync()
    {
        string device = (await File.ReadAllLinesAsync("/proc/mounts"))
            .Select(line => line.Split(' '))
            .Last(mount => mount[1] == _directory)[0];
        string counters = $"/sys/block/{Path.GetFileName(device)}/stat";
        string before;
        do
        {
            // A copy during a write would mix two moments.
            before = await File.ReadAllTextAsync(counters);
            await SystemTool.RunAsync("cp", "--sparse=always", $"{_directory}.img", $"{_directory}.cut");
        } while (before != await File.ReadAllTextAsync(counters));
        await SystemTool.RunAsync("umount", _directory);
        File.Move($"{_directory}.cut", $"{_directory}.img", overwrite: true);
        await SystemTool.RunAsync("mount", "-o", DeviceOptions, $"{_directory}.img", _directory);
    }

    /// <summary>Fills all remaining space.</summary>
    public void Fill()
    {
        using FileStream ballast = new(Path.Combine(_directory, BallastName), FileMode.Append);
        byte[] piece = new byte[4096];
        try
        {
            while (true)
            {
                ballast.Write(piece);
                ballast.Flush();
            }
        }
        catch (IOException)
        {
            // The disk is full.
        }
    }

    /// <summary>Frees the filled space.</summary>
    public void Free() => File.Delete(Path.Combine(_directory, BallastName));

    public async ValueTask DisposeAsync() => await SystemTool.RunAsync("umount", "--lazy", _directory);

    private static async Task RemoveLeftoversAsync()
    {
        foreach (
            string[] mount in File.ReadLines("/proc/mounts")
                .Select(line => line.Split(' '))
                .Where(mount => mount[0].StartsWith(NamePrefix, StringComparison.Ordinal))
        )
        {
            if (!Directory.Exists($"/proc/{mount[0][NamePrefix.Length..]}"))
            {
                await SystemTool.TryRunAsync("umount", "--lazy", mount[1]);
            }
        }
    }
}
