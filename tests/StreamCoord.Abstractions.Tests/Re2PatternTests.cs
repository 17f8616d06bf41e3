using StreamCoord.Patterns;

namespace StreamCoord.Abstractions.Tests;

/// <summary>RE2's syntax. The generated sequences compare random patterns with Kafka's answers.</summary>
public sealed class Re2PatternTests
{
    [Theory]
    [InlineData("", "", "a")]
    [InlineData("a|b|", "b", "ab")]
    [InlineData("t[[:digit:]]+", "t42", "t:]")]
    [InlineData("[[:^alpha:]x]{2}", "-x", "yx")]
    [InlineData(@"\Qa.b\E+", "a.bb", "axb")]
    [InlineData(@"x\Q(*", "x(*", "x")]
    [InlineData("(?P<team>a+)-(?<kind>b*?)", "aa-", "-b")]
    [InlineData("(?i)ab(?-i:c)d", "ABcD", "ABCD")]
    [InlineData("(a(?i)b|c)d", "Cd", "CD")]
    [InlineData("(?i)[^k]", "x", "K")]
    [InlineData("[]a-]+", "]-a", "b")]
    [InlineData("[a-c-[b]]", "-]", "a")]
    [InlineData(@"\d\D\s\S\w\W", "1a b_-", "\u0661a b_-")]
    [InlineData(@"\pL\p{Lu}\P{Lu}\p{^N}", "éÉe-", "éée-")]
    [InlineData(@"\x41\x{1F600}\101\_\-.", "A😀A_-😀", "A😀A_-\n")]
    [InlineData("(?s).", "\n", "")]
    [InlineData(@"^a\b-\B-$\z", "a--", "a--\n")]
    [InlineData("(?m)a$\n^b", "a\nb", "ab")]
    [InlineData("a{2}b{2,}c{1,2}d{0}", "aabbbcc", "aabbccc")]
    [InlineData("a{,2}b{01}c{", "a{,2}b{01}c{", "aabc{")]
    [InlineData("(a*)*(|b)+", "aabb", "ba")]
    public void APattern_MatchesWholeNames(string text, string matched, string other)
    {
        Re2Pattern pattern = Parse(text);

        Assert.Equal((true, false), (pattern.Matches(matched), pattern.Matches(other)));
    }

    [Fact]
    public void SeveralHundredNames_CanBeAlternatives()
    {
        string[] names = [.. Enumerable.Range(0, 300).Select(number => $"orders-of-region-{number}-v1")];

        Re2Pattern pattern = Parse(string.Join('|', names));

        Assert.All(names, name => Assert.True(pattern.Matches(name)));
        Assert.False(pattern.Matches("orders-of-region-300-v1"));
    }

    // With backtracking, the first two would never end. The last has 2^100 states as a deterministic automaton.
    [Theory]
    [InlineData("(a|aa)+(a*)*z")]
    [InlineData("((.?){0,31}){0,31}z")]
    [InlineData(".*a.{100}z")]
    public void ACostlyPattern_IsMatchedWithoutBacktracking(string text)
    {
        Re2Pattern pattern = Parse(text);
        string name = new('a', 248);

        Assert.Equal((false, true), (pattern.Matches(name), pattern.Matches($"{name}z")));
    }

    [Theory]
    [InlineData("(", "not closed")]
    [InlineData("a)(b", "closes no group")]
    [InlineData("[a", "ends within")]
    [InlineData(@"a\", "ends within")]
    [InlineData("*a", "must follow")]
    [InlineData("a*+", "must follow")]
    [InlineData("a{1001}", "at most 1000")]
    [InlineData("a{3,2}", "in order")]
    [InlineData("[b-a]", "range")]
    [InlineData("[[:unheard:]]", "no class")]
    [InlineData(@"\p{Greek}", "general category")]
    [InlineData(@"(a)\1", "no escape")]
    [InlineData(@"a\Z", "no escape")]
    [InlineData(@"\x{110000}", "code point")]
    [InlineData("(?=a)", "lookarounds")]
    [InlineData("(?<!a)", "lookarounds")]
    [InlineData("(?i-)", "minus")]
    [InlineData("(?P<a>x)(?P<a>y)", "unique")]
    [InlineData("(a{100}){100}", "written out")]
    [InlineData("(((){1000}){1000}){1000}", "written out")]
    public void AnInvalidPattern_IsRefusedWithItsFault(string text, string fault) =>
        Assert.Contains(fault, Re2Pattern.TryParse(text, out _), StringComparison.Ordinal);

    [Fact]
    public void LengthAndDepth_AreLimited()
    {
        Assert.Contains("limit", Re2Pattern.TryParse(new string('a', 10_001), out _), StringComparison.Ordinal);
        Assert.Contains("nested", Re2Pattern.TryParse(new string('(', 5_000), out _), StringComparison.Ordinal);
        Assert.True(Parse("a" + string.Concat(Enumerable.Repeat("?(?)", 2_400))).Matches("a"));
    }

    [Fact]
    public void TheCost_IsWhatTheNamesReallyTake()
    {
        string[] names = [.. Enumerable.Range(0, 100).Select(number => $"{number}-of-the-shop's-topics")];

        Assert.Null(Parse(string.Join('|', names)).CheckCost(names, stepsMax: 100_000));
        Assert.Contains("too long", Parse("(.*){100}").CheckCost(names, stepsMax: 100_000), StringComparison.Ordinal);
        Assert.NotNull(Parse($"[{new string('!', 200)}!-~]*").CheckCost(names, stepsMax: 100_000));
    }

    private static Re2Pattern Parse(string text)
    {
        Assert.Null(Re2Pattern.TryParse(text, out Re2Pattern? pattern));
        return pattern!;
    }
}
