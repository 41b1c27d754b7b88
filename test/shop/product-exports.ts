// Made-up products, under column names from the exports of three shop systems.

export const WOOCOMMERCE = `ID,Type,SKU,Name,Published,Is featured?,Visibility in catalog,Short description,Description,Date sale price starts,Date sale price ends,Tax status,Tax class,In stock?,Stock,Low stock amount,Backorders allowed?,Sold individually?,Weight (kg),Length (cm),Width (cm),Height (cm),Allow customer reviews?,Purchase note,Sale price,Regular price,Categories,Tags,Shipping class,Images,Download limit,Download expiry days,Parent
11,simple,lamp,Desk lamp,1,,,,"Brass, 40 cm",,,,,1,12,2,,,,,,,,,49,59.5,,,,,,,
12,simple,book,Tea book,1,,,,,,,,,1,30,,,,,,,,,,,10.7,,,,,,,
13,variable,apron,Apron,1,,,,,,,,,1,,,,,,,,,,,,,,,,,,,
14,variation,apron-red,Apron - Red,1,,,,,,,,,1,parent,,,,,,,,,,,18,,,,,,,apron
15,simple,,Gift wrap,1,,,,,,,,,1,,,,,,,,,,,,2,,,,,,,
`;

export const SHOPIFY = `Handle,Title,Body (HTML),Vendor,Type,Tags,Published,Option1 Name,Option1 Value,Option2 Name,Option2 Value,Option3 Name,Option3 Value,Variant SKU,Variant Grams,Variant Inventory Tracker,Variant Inventory Qty,Variant Inventory Policy,Variant Fulfillment Service,Variant Price,Variant Compare At Price,Variant Requires Shipping,Variant Taxable,Variant Barcode,Image Src
shirt,Linen shirt,,Flax Ltd,,,,Size,S,Colour,Blue,,,'0041,,,3,,,45.00,60.00,,,,front.jpg
shirt,,,,,,,,M,,Blue,,,'0042,,,5,,,47.00,,,,,
shirt,,,,,,,,,,,,,,,,,,,,,,,,back.jpg
cap,Cap,,Flax Ltd,,,,Size,S,,,,,,,,2,,,15.00,,,,,
cap,,,,,,,,L,,,,,CAP-L,,,-2,,,15.00,,,,,
soap,Soap,,Suds,,,,Title,Default Title,,,,,SOAP,,,40,,,4.50,,,,,
`;

export const PRESTASHOP = `Product ID;Active (0/1);Name *;Categories (x,y,z...);Price tax excluded;Tax rules ID;Wholesale price;On sale (0/1);Discount amount;Discount percent;Reference #;Supplier reference #;Supplier;Manufacturer;EAN13;Quantity;Minimal quantity;Low stock level;Visibility;Additional shipping cost;Unity;Unit price;Summary;Description
1;1;Green tea;;8.500000;;4;;;;TEA;;;;;25;1;;;;;;Loose leaves;
2;1;Kettle;;1200;;700;;;;KETTLE;;;;;4;1;;;;;;Silver;
`;
