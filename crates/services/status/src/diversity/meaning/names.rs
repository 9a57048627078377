//! Usual names with their other spellings. Letter case, accents, blanks and punctuation do not count.

pub(super) const CLIENTS: &[(&str, &str)] = &[
    ("Geth", "go-ethereum"),
    ("Lighthouse", "LH"),
    ("Lodestar", "Loadstar"),
    ("Nethermind", "NM, Netherminds"),
    ("Prysm", "Prism, Prysmatic"),
];

/// Hosting companies and internet providers, with their brands.
pub(super) const PROVIDERS: &[(&str, &str)] = &[
    ("Akamai", "Linode"),
    ("Alibaba Cloud", "Alibaba, Aliyun, Alicloud"),
    ("AT&T", ""),
    ("AWS", "Amazon, EC2, EKS, Lightsail"),
    ("Azure", "Microsoft"),
    ("BT", "British Telecom"),
    ("Cherry Servers", ""),
    ("Comcast", "Xfinity"),
    ("Contabo", ""),
    ("DataPacket", ""),
    ("Deutsche Telekom", "Telekom, T-Online, DTAG"),
    ("DigitalOcean", ""),
    ("Equinix", ""),
    ("Google Cloud", "Google, GCP, GCE, GKE"),
    ("Google Fiber", ""),
    ("Hetzner", "Hetzer, Heztner"),
    ("Hostinger", ""),
    ("Huawei Cloud", "Huawei"),
    ("IBM Cloud", "IBM"),
    ("IONOS", ""),
    ("Latitude.sh", "Latitude"),
    ("Leaseweb", ""),
    ("netcup", ""),
    ("Oracle Cloud", "Oracle, OCI"),
    ("Orange", ""),
    ("OVH", "OVHcloud, Kimsufi, So you Start"),
    ("Scaleway", "Dedibox"),
    ("Servers.com", ""),
    ("Spectrum", "Charter"),
    ("Starlink", ""),
    ("Swisscom", ""),
    ("Telefónica", "Movistar, O2"),
    ("Tencent Cloud", "Tencent"),
    ("Verizon", "Fios"),
    ("Vodafone", ""),
    ("Vultr", ""),
];

/// Additions to ISO 3166: everyday and native names, and places with many servers.
pub(super) const COUNTRIES: &[(&str, &str)] = &[
    ("Australia", "Sydney, Melbourne, New South Wales"),
    ("Austria", "Österreich, Vienna, Wien"),
    ("Belgium", "België, Belgique, Brussels"),
    ("Brazil", "Brasil, São Paulo"),
    ("Canada", "Montreal, Toronto, Quebec, Beauharnois"),
    ("China", "中国, Beijing, Shanghai"),
    ("Czechia", "Czech, Česko, Prague"),
    ("Denmark", "Danmark"),
    ("Finland", "Suomi, Helsinki"),
    ("France", "Paris, Roubaix, Gravelines, Strasbourg, eu-west-3"),
    ("Germany", "Deutschland, GER, Berlin, Frankfurt, Falkenstein, eu-central-1"),
    ("Germany", "Munich, München, Nuremberg, Nürnberg"),
    ("India", "Mumbai"),
    ("Ireland", "Dublin, eu-west-1"),
    ("Italy", "Italia, Milan"),
    ("Japan", "日本, Tokyo, Osaka, ap-northeast-1"),
    ("Netherlands", "Holland, Nederland, Amsterdam"),
    ("Norway", "Norge, Oslo"),
    ("Poland", "Polska, Warsaw"),
    ("Russia", "Russian Federation, Россия, Moscow"),
    ("Singapore", "ap-southeast-1"),
    ("South Korea", "Korea, 대한민국, 한국, Seoul"),
    ("Spain", "España, Madrid, Barcelona"),
    ("Sweden", "Sverige, Stockholm, eu-north-1"),
    ("Switzerland", "Schweiz, Suisse, Swiss, Zürich, Geneva, Zug"),
    ("Taiwan", "Taiwan Province of China, Taipei"),
    ("Türkiye", "Turkey, Istanbul"),
    ("United Arab Emirates", "UAE, Dubai"),
    ("United Kingdom", "UK, Britain, England, Scotland, Wales, London, eu-west-2"),
    ("United Kingdom", "Northern Ireland, United Kingdom of Great Britain and Northern Ireland"),
    ("United States", "US, USA, United States of America, New York, New Jersey, New Mexico"),
    ("United States", "Virginia, Ohio, Oregon, California, Texas, Florida, Ashburn, Chicago"),
    ("United States", "Dallas, San Francisco, Los Angeles, Seattle, Miami"),
    ("Vietnam", ""),
];

/// Words that fit any operator: placeholders, kinds of hosting, legal forms, and parts of default names.
pub(super) const GENERAL: &str = "\
    na none null undefined unknown unnamed untitled noname other others various multiple multi mixed hybrid custom \
    default tbd undisclosed not specified private anonymous global worldwide earth my our own the at on and in \
    home homelab self hosted selfhosted hosting bare metal baremetal prem premise premises onprem local residential \
    dedicated server servers cloud vps colo colocation data center centre datacenter provider internet isp online \
    gmbh ag inc llc ltd limited corp co sa sas bv com net org io www http https \
    operator op ssv network node nodes validator staker staking solo eth ethereum mainnet hoodi testnet test \
    dappnode stereum avado hearth";
