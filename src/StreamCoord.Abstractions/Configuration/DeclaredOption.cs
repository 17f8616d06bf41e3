using System.Globalization;
using System.Reflection;

namespace StreamCoord.Configuration;

/// <summary>A property that has an <see cref="OptionAttribute"/>. Immutable.</summary>
internal sealed record DeclaredOption(PropertyInfo Property, OptionAttribute Declared)
{
    /// <summary>Every value of the property's type; null unless it is a number.</summary>
    public NumberRange? TypeRange =>
        Property.PropertyType == typeof(int) ? new(int.MinValue, int.MaxValue)
        : Property.PropertyType == typeof(long) ? new(long.MinValue, long.MaxValue)
        : Property.PropertyType == typeof(short) ? new(short.MinValue, short.MaxValue)
        : null;

    public static IEnumerable<DeclaredOption> ListOf(object options)
    {
        foreach (PropertyInfo property in options.GetType().GetProperties())
        {
            if (property.GetCustomAttribute<OptionAttribute>(inherit: false) is { } declared)
            {
                yield return new DeclaredOption(property, declared);
            }
        }
    }

    /// <summary>Returns a sentence for each number that is out of range. The separator stands between the value and the range.</summary>
    public static IEnumerable<string> CheckRanges(object options, char separator)
    {
        foreach (DeclaredOption option in ListOf(options))
        {
            if (option.RangeIn(options) is { } range && option.NumberIn(options) is var value && !range.Contains(value))
            {
                yield return string.Create(
                    CultureInfo.InvariantCulture,
                    $"StreamCoord:{option.Declared.Key} is {value}{separator} expected {range.Describe("a number")}."
                );
            }
        }
    }

    /// <summary>Returns the valid values; null unless it is a number.</summary>
    public NumberRange? RangeIn(object options)
    {
        long max = Declared.MaxFrom is { } name ? ReadNumber(options.GetType().GetProperty(name)!, options) : Declared.Max;
        return TypeRange is { } type ? new(Declared.Min, Math.Min(max, type.Max), Declared.Zero, Declared.MinusOne) : null;
    }

    public long NumberIn(object options) => ReadNumber(Property, options);

    public void SetNumber(object options, long value) =>
        Property.SetValue(options, Convert.ChangeType(value, Property.PropertyType, CultureInfo.InvariantCulture));

    private static long ReadNumber(PropertyInfo property, object options) =>
        Convert.ToInt64(property.GetValue(options), CultureInfo.InvariantCulture);
}
