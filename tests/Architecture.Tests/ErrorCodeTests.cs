using System.Text.RegularExpressions;

namespace StreamCoord.Architecture.Tests;

/// <summary>Every error code is named in a test. This does not check that the test causes the error.</summary>
public sealed partial class ErrorCodeTests
{
    [Fact]
    public void EveryErrorCode_IsNamedInATest()
    {
        string[] codes =
        [
            .. Member().Matches(Repository.Read("src/StreamCoord.Abstractions/Errors/ErrorCode.cs")).Select(match => match.Groups[1].Value),
        ];
        Assert.Contains("OffsetOutOfRange", codes);
        HashSet<string> mentioned =
        [
            .. Repository
                .Files("tests", ".cs")
                .SelectMany(path => Mention().Matches(Repository.Read(path)))
                .Select(match => match.Groups[1].Value),
        ];

        Assert.Empty(codes.Except(mentioned));
    }

    [GeneratedRegex(@"^    (\w+) = -?\d+,", RegexOptions.Multiline)]
    private static partial Regex Member();

    [GeneratedRegex(@"\bErrorCode\.(\w+)")]
    private static partial Regex Mention();
}
