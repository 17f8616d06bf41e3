using StreamCoord.Problems;

namespace StreamCoord.Abstractions.Tests;

public sealed class ProblemKindTests
{
    [Theory]
    [InlineData("mailers.redrive", "mailers.redrive")]
    [InlineData("a b;$(c)", @"a\ b\;\$\(c\)")]
    [InlineData("a\nb", @"a\?b")]
    public void ANameInACommand_IsOneWordForAShell(string name, string escaped) => Assert.Equal(escaped, ProblemKind.Escape(name));
}
