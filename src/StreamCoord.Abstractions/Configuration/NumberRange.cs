using System.Globalization;

namespace StreamCoord.Configuration;

/// <summary>The valid values of a numeric option. 0 and -1 are also valid if they have a meaning. Immutable.</summary>
internal sealed record NumberRange(long Min, long Max, string? Zero = null, string? MinusOne = null)
{
    public bool Contains(long value) =>
        (value >= Min && value <= Max) || (value == 0 && Zero is not null) || (value == -1 && MinusOne is not null);

    public string Describe(string noun)
    {
        string others = (MinusOne, Zero) switch
        {
            (null, null) => "",
            (null, _) => $"0 ({Zero}) or ",
            (_, null) => $"-1 ({MinusOne}) or ",
            _ => $"-1 ({MinusOne}), 0 ({Zero}) or ",
        };
        return string.Create(CultureInfo.InvariantCulture, $"{others}{noun} from {Min} to {Max}");
    }
}
