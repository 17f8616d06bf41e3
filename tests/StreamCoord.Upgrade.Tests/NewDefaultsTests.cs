using StreamCoord.Cli;
using StreamCoord.Cli.Tests;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Upgrade.Tests;

/// <summary>Runs the silo's own program on old data, because a test server has other defaults. It uses only what never expires.</summary>
[RunsIn(TestTier.Gate)]
public sealed class NewDefaultsTests
{
    // The later releases have a mirror, which would connect to its old source.
    [Theory, InlineData("07b5af1"), InlineData("b3bf390f")]
    public async Task AnOldDirectory_IsGuardedLikeANewOne(string release)
    {
        using OldFiles files = await OldFiles.UnpackAsync(release, OldFiles.Data);
        await using SiloProcess silo = await SiloProcess.StartAsync(
            files.DataDirectory,
            [.. files.Settings.Select(setting => $"--StreamCoord:{setting.Key}={setting.Value}")]
        );

        ToolResult conditional = await TryAsync("produce orders --key k0 --if-absent", "twice\n");
        Assert.Equal(ExitCodes.Refused, conditional.Code);
        Assert.Contains("streamcoord.key.index", conditional.Error, StringComparison.Ordinal);

        (await TryAsync("topics delete orders")).Done();
        string line = Assert.Single((await TryAsync("undo")).Done().Lines, each => each.Contains("orders", StringComparison.Ordinal));
        (await TryAsync($"undo {line.Split(' ')[0]} --yes")).Done();
        await KafkaReader.AssertRecordsAsync(silo.Kafka, new() { ["orders"] = files.Written.Topics["orders"] });

        Task<ToolResult> TryAsync(string command, string input = "") =>
            Tool.RunAsync([.. command.Split(' '), "--url", $"{silo.Http.BaseAddress}"], input);
    }
}
