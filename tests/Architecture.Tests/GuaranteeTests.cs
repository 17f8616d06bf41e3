using System.Text.RegularExpressions;

namespace StreamCoord.Architecture.Tests;

/// <summary>Each row of docs/guarantees.md needs a checker, and a planted bug that tests the checker.</summary>
public sealed partial class GuaranteeTests
{
    [Fact]
    public void EveryPromise_HasACheckerAndAPlantedBug()
    {
        string[] checkers = [.. Repository.Files("tests/Simulator", ".cs").Concat(Repository.Files("tests/Support/Histories", ".cs"))];
        string[] bugs = Repository.Files("tests", ".patch");
        IReadOnlyList<Match> rows = Promise().Matches(Repository.Read("docs/guarantees.md"));

        Assert.NotEmpty(rows);
        Assert.All(rows, row =>
        {
            Assert.Contains(checkers, path => $"`{Path.GetFileNameWithoutExtension(path)}`" == row.Groups["checker"].Value.Trim());
            Assert.Contains(bugs, path => Path.GetFileNameWithoutExtension(path) == row.Groups["bug"].Value.Trim());
        });
    }

    [GeneratedRegex(@"^\| (?!Promise \|)[^|\n]*\|?(?<checker>[^|\n]*)\|?(?<bug>[^|\n]*)", RegexOptions.Multiline)]
    private static partial Regex Promise();
}
