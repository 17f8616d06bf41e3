using System.Text.RegularExpressions;

namespace StreamCoord.Architecture.Tests;

/// <summary>
/// The rules that change data are in their feature in StreamCoord.Grains, where they run without HTTP. The gateway parses a request, checks
/// its permissions and calls them.
/// </summary>
public sealed partial class OperationTests
{
    private const string Gateway = "src/StreamCoord.Gateway.Http";

    [Fact]
    public void TheBroker_TakesNoHttpContext() => Assert.Empty(FindFiles("src/StreamCoord.Grains", WebServer()));

    [Fact]
    public void TheGateway_LeavesTheStepsOfAnOperationToItsFeature() => Assert.Empty(FindFiles(Gateway, QueueStep()));

    [Fact]
    public void TheGateway_UsesShareJobsOnlyToListThem() => Assert.Equal(["JobPages.cs"], FindFiles(Gateway, ShareJobs()));

    [Fact]
    public void TheSteps_AreFoundInTheirFeature() =>
        Assert.Equal(
            ["ConsumerRedrive.cs", "JobTally.cs", "QueueOperations.cs", "Redrive.cs", "SelectedLetters.cs"],
            FindFiles("src/StreamCoord.Grains/Features/Shares/Operations", QueueStep())
        );

    [Fact]
    public void TheGateway_BuildsAppendsOnlyToImport() => Assert.Equal(["PartitionImport.cs"], FindFiles(Gateway, Append()));

    private static IEnumerable<string> FindFiles(string folder, Regex code) =>
        from path in Repository.Files(folder, ".cs")
        where code.IsMatch(string.Join('\n', Repository.CodeLines(path).Select(line => line.Text)))
        select Path.GetFileName(path);

    [GeneratedRegex(@"\b(HttpContext|Microsoft\.AspNetCore)\b")]
    private static partial Regex WebServer();

    [GeneratedRegex(@"\b(JobChange|DeadLetterBatch|AcknowledgeAsync)|<IShareGroupGrain>[^;]*\.(Reset|Delete)\(")]
    private static partial Regex QueueStep();

    [GeneratedRegex(@"\bIShareJobs\b")]
    private static partial Regex ShareJobs();

    [GeneratedRegex(@"\bAppendRequest\b")]
    private static partial Regex Append();
}
